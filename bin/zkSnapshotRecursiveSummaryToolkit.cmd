@echo off
rem Prints the number of znodes and bytes in each subtree of a snapshot:
rem
rem   zkSnapshotRecursiveSummaryToolkit.cmd SNAPSHOT PATH DEPTH

setlocal
call "%~dp0zkEnv.cmd"
if errorlevel 1 exit /b 1

"%NODE%" "%~dp0..\dist\bin\menagerie.js" toolkit zkSnapshotRecursiveSummaryToolkit %*
exit /b %ERRORLEVEL%
