# The stop hook. It returns when the node can stop, or after the number of seconds in its argument.
#
# Kubernetes cannot cancel a termination, and begins one for a rollout even while another pod is down. The node keeps serving for as long
# as this script runs.
deadline=$(($(now) + $1))

stop() {
    say "stopping: $1"
    exit 0
}

# Each pod checks at its own moment in a cycle of ten seconds, so that pods which terminate together see each other stop. Steps of the golden
# ratio keep these moments apart for any number of pods.
await_turn() {
    ms=$((10000 - ($(date +%s%3N) - ${POD##*-} * 6180) % 10000))
    [ $(($(now) + ms / 1000)) -lt $deadline ] || ms=1000
    sleep "${ms}e-3"
}

# Sets `answer` to the result of the safe-to-stop check, and exits if the node may stop.
check() {
    if has_left "$status"; then
        # The check of the CLI considers only members, but a node that has left may still hold hints.
        answer="it is not safe to stop $POD: it has not delivered its hints"
        [ -z "$(nodes_where "$status" "name == \"$POD\" && hints")" ] || return 0
        stop "this node has left the cluster"
    fi
    answer=$(ashlar node safe-to-stop "$POD" 2>&1) && stop "it is safe"
    # A table with too few replicas is unavailable during every restart.
    ! contains "$answer" "Waiting will not help" || stop "$answer"
}

# The local check may fail although the node is serving, so another node is asked too.
ask_peer() {
    find_peer || return 0
    ask "$peer" node safe-to-stop "$POD" >/dev/null && stop "$peer says that it is safe"
    [ -z "$(nodes_where "$view" "name == \"$POD\" && !down")" ] || running_at=$(now)
}

is_cut_off() { [ "$(nodes_where "$status" 'member && !down')" = "$POD" ]; }

# Succeeds if every pod is terminating and those that have stopped are not replaced, as when the namespace is deleted or the StatefulSet is
# scaled to zero. If a node was down to begin with, this may instead be a rollout that has reached the last pod that runs.
is_dismantled() {
    gone=$(nodes_where "$status" 'member && down')
    [ "$gone" ] && [ -z "$down_at_first" ] && has_no_address "$CLIENT_SERVICE" || return 1
    for name in $gone; do has_no_address "$name.$DOMAIN" || return 1; done
}

down_at_first=$(nodes_where "$(ashlar status --json 2>&1)" 'member && down')
running_at=$(now)
replaced_at=$running_at
installed_at=$running_at
serving_at=$running_at
connected_at=$running_at
while [ "$(now)" -lt $deadline ]; do
    await_turn
    status=$(ashlar status --json 2>&1)
    ! is_forming "$status" || stop "this node has not joined the cluster"
    check
    say "waiting: $answer"

    if contains "$answer" "it is not safe to stop"; then running_at=$(now); else ask_peer; fi
    [ $(($(now) - running_at)) -lt 120 ] || stop "the node has not responded for two minutes"

    # When all pods terminate, the last ones would wait for nodes that never return.
    has_no_address "$DOMAIN" || installed_at=$(now)
    [ $(($(now) - installed_at)) -lt 15 ] || stop "the release has been uninstalled"

    is_dismantled || replaced_at=$(now)
    grace=60
    if contains "$answer" "only in memory"; then
        # This node may hold the last copy of some data, so it waits longer.
        serving_at=$(now) connected_at=$(now) grace=360
    elif has_no_address "$CLIENT_SERVICE"; then
        connected_at=$(now)
    else
        serving_at=$(now)
        is_cut_off || connected_at=$(now)
    fi
    [ $(($(now) - replaced_at)) -lt $grace ] || stop "all pods have been deleted, and none has been replaced"
    # A node that a bad release has cut off belongs to no quorum, although it believes that the others are down.
    [ $(($(now) - connected_at)) -lt 30 ] || stop "the node is cut off, and the cluster is serving without it"
    # This is longer than a restarted node may wait for its hints.
    [ $(($(now) - serving_at)) -lt 360 ] || stop "no pod has been ready for six minutes"
done
say "stopping although it is not safe, because rollout.safeStopWaitSeconds has passed"
exit 1
