@echo off
rem Called by the commands beside it: finds Node and the programs. Settings for every command can be written here, as
rem in zkEnv.sh of other systems:
rem
rem   set "ZOOCFGDIR=D:\zookeeper\conf"
rem   set "ZOO_LOG_DIR=D:\zookeeper\logs"
rem   set "SERVER_JVMFLAGS=-Dzookeeper.snapCount=50000"

set "ZOOBINDIR=%~dp0."
if not defined ZOOCFGDIR set "ZOOCFGDIR=%~dp0..\conf"
if not defined ZOO_LOG_DIR set "ZOO_LOG_DIR=%~dp0..\logs"
if not defined NODE set "NODE=node"

"%NODE%" --version >nul 2>&1
if errorlevel 1 (
  echo Error: node could not be found in PATH. Node.js 26 or newer is needed. 1>&2
  exit /b 1
)
if not exist "%~dp0..\dist\bin\zk-server.js" (
  echo Error: there is no build in %~dp0..\dist. Run 'npm install' and 'npm run build' in %~dp0.. first. 1>&2
  exit /b 1
)
exit /b 0
