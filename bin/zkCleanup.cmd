@echo off
rem Deletes old snapshots and logs:
rem
rem   zkCleanup.cmd [dataLogDir [snapDir]] -n COUNT

setlocal
call "%~dp0zkEnv.cmd"
if errorlevel 1 exit /b 1

set "ZOOSCRIPT=%~nx0"
"%NODE%" "%~dp0..\dist\bin\menagerie.js" purge %*
exit /b %ERRORLEVEL%
