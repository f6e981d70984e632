# Usage: pre-stop.sh CONTROLLER SECONDS [COMMAND...]. If the pod is being scaled away, this keeps its server running
# until the controller has removed it from the ensemble, for at most that long. Then it runs the user's own hook.
ask='exec 3<>"/dev/tcp/$0/8080" && printf "GET /may-stop/%s HTTP/1.0\r\n\r\n" "$1" >&3 && head -1 <&3'
while ((SECONDS < $2)) && [[ $(timeout 5 bash -c "$ask" "$1" "${POD_NAME##*-}" 2>/dev/null) == *" 503 "* ]]; do
  sleep 0.5
done
shift 2
exec "$@"
