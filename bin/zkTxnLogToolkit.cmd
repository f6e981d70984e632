@echo off
rem Prints a transaction log, or writes a repaired or shortened copy of it:
rem
rem   zkTxnLogToolkit.cmd [-d] [-r [-y] [-v]] [-c -z ZXID] LOG

setlocal
call "%~dp0zkEnv.cmd"
if errorlevel 1 exit /b 1

"%NODE%" "%~dp0..\dist\bin\menagerie.js" toolkit zkTxnLogToolkit %*
exit /b %ERRORLEVEL%
