@echo off
rem Prints the subtrees whose size differs between two snapshots:
rem
rem   zkSnapshotComparer.cmd -l LEFT -r RIGHT -b BYTES -n NODES [-d] [-i]

setlocal
call "%~dp0zkEnv.cmd"
if errorlevel 1 exit /b 1

"%NODE%" "%~dp0..\dist\bin\menagerie.js" toolkit zkSnapshotComparer %*
exit /b %ERRORLEVEL%
