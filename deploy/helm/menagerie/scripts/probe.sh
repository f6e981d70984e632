# Usage: probe.sh live|ready. The AdminServer has no login, so it listens only inside the pod.
if { exec 3<>/dev/tcp/127.0.0.1/8080; } 2>/dev/null; then
  printf 'GET /health/%s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$1" >&3
  answer=$(cat <&3)
  [[ $answer == "HTTP/1."?" 200 "* ]] && exit 0
  echo "${answer#*$'\r\n\r\n'}"
  exit 1
fi
# A server that waits to join has only its client port, and a restart would not help it.
[ "$1" = live ] && exec 3<>"/dev/tcp/127.0.0.1/$CLIENT_PORT"
