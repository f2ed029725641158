# Three members of the Raft library with a register as their state machine.

# Sets `target` to the flags with which amas-bench reaches them. usage: start_members DIRECTORY PORT [FLAGS]
start_members() {
  local own=$1 base=$2 flags=${3:-} id members=""
  for id in 1 2 3; do members="$members,127.0.0.1:$((base + id))"; done
  target=(--members "${members#,}" --cluster bench --certificates "$folder/certs" --id 4)
  for id in 1 2 3; do
    mkdir -p "$own/$id/data"
    cat >"$own/$id/start" <<SCRIPT
#!/bin/sh
exec </dev/null >>'$own/$id/log' 2>&1
setsid '$bench' replication-member --id $id --members '${members#,}' --cluster bench --certificates '$folder/certs' \\
  --data '$own/$id/data' $flags &
printf '%s' "\$!" >'$own/$id/pid'
SCRIPT
    chmod +x "$own/$id/start"
    "$own/$id/start"
  done
}
