/**
 * The completion script of each shell. It passes the line up to the cursor in MENAGERIE_LINE, and reads a kind (`words`,
 * `file` or `directory`) followed by one candidate per line. Candidates come from a server, so no script evaluates them.
 */
export const COMPLETION_SCRIPTS: Readonly<Record<string, string>> = {
  bash: `_menagerie() {
  local kind candidate
  COMPREPLY=()
  {
    read -r kind
    while IFS= read -r candidate; do COMPREPLY+=("$candidate"); done
  } < <(MENAGERIE_LINE=\${COMP_LINE:0:COMP_POINT} MENAGERIE_WORD=$2 command menagerie completion bash --complete 2>/dev/null)
  case $kind in
    file) compopt -o default ;;
    directory) compopt -o dirnames ;;
    *) [[ \${COMPREPLY[0]} == */ ]] && compopt -o nospace ;;
  esac 2>/dev/null
  return 0
}
complete -F _menagerie menagerie
`,
  zsh: `#compdef menagerie
_menagerie() {
  local -a lines
  lines=("\${(@f)$(MENAGERIE_LINE="\${words[1,CURRENT-1]} $QIPREFIX$PREFIX" command menagerie completion zsh --complete 2>/dev/null)}")
  case $lines[1] in
    file) _files ;;
    directory) _files -/ ;;
    *)
      shift lines
      compadd -S '' -- \${(M)lines:#*/}
      compadd -- \${lines:#*/}
      ;;
  esac
}
if [[ $funcstack[1] == _menagerie ]]; then
  _menagerie
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
  compdef _menagerie menagerie
fi
`,
  fish: `function __menagerie_complete
    set -lx MENAGERIE_LINE (commandline -cp | string collect)
    set -l lines (command menagerie completion fish --complete 2>/dev/null)
    switch "$lines[1]"
        case file
            __fish_complete_path (commandline -ct)
        case directory
            __fish_complete_directories (commandline -ct)
        case '*'
            string join -- \\n $lines[2..]
    end
end
complete -c menagerie -f -a '(__menagerie_complete)'
`,
  powershell: `Register-ArgumentCompleter -Native -CommandName menagerie -ScriptBlock {
  param($word, $ast, $cursor)
  $length = $cursor - $ast.Extent.StartOffset
  $env:MENAGERIE_LINE = $ast.Extent.Text.PadRight($length).Substring(0, $length)
  $lines = @(menagerie completion powershell --complete 2>$null)
  Remove-Item Env:MENAGERIE_LINE
  if ($lines[0] -ne 'words') { return }
  if ($lines.Count -eq 1) { return '' }
  $lines | Select-Object -Skip 1 | ForEach-Object {
    $text = $_
    if ($text -cnotmatch '^[A-Za-z0-9_/.-]+$') {
      $text = "'" + [System.Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($text) + "'"
    }
    [System.Management.Automation.CompletionResult]::new($text, $_, 'ParameterValue', $_)
  }
}
`,
};
