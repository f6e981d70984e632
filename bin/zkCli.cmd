@echo off
rem The shell:
rem
rem   zkCli.cmd [-server host:port[,...][/chroot]] [-timeout ms] [-r] [command [args...]]

setlocal
call "%~dp0zkEnv.cmd"
if errorlevel 1 exit /b 1

"%NODE%" "%~dp0..\dist\bin\zk-cli.cjs" %*
exit /b %ERRORLEVEL%
