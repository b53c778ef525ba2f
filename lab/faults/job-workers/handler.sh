# The command of `myelin work`: handler.sh NAME MYELIN...
# The input of a job names what it does (`Input` in stage.ts).

name=$1
shift
read -r input
echo "$name $MYELIN_JOB_ID" >> calls
[ -e "broken-$name" ] && input=fail

gate() {
  until [ -e "$1" ]; do sleep 0.1 || exit; done
}

case $input in
  fail) printf 'no answer\n  in handler.sh: wrong key\n' >&2; exit 1 ;;
  gate) gate open ;;
  crash) gate open; kill -KILL $PPID; exit 1 ;;
  neighbour) if [ "$MYELIN_JOB_ATTEMPT" = 1 ]; then gate never; else sleep 0.5; fi ;;
  parent) exec "$@" job submit q answer --watch ;;
  helper) sleep 600 & echo $! > helper ;;
  tool) timeout 600 sh -c 'echo $$ > tool; exec sleep 600' ;;
esac
: > "finished-$MYELIN_JOB_ID"
printf %s "$name"
