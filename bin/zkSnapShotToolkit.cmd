@echo off
rem Prints the znodes and sessions of a snapshot:
rem
rem   zkSnapShotToolkit.cmd [-d] [-json] SNAPSHOT

setlocal
call "%~dp0zkEnv.cmd"
if errorlevel 1 exit /b 1

"%NODE%" "%~dp0..\dist\bin\menagerie.js" toolkit zkSnapShotToolkit %*
exit /b %ERRORLEVEL%
