# The preStop hook. It returns when the node can safely stop, or after the number of seconds in its argument.
#
# Kubernetes cannot cancel a termination, and begins one for a rollout even while another pod is down. The node keeps serving for as long
# as this script runs.
deadline=$(($(now) + $1))

stop() {
    say "stopping: $1"
    exit 0
}

# Sleeps until this pod's slot in a ten-second cycle. Pods that terminate together then run the safe-to-stop check at different times, and
# so do not all stop at once. The slots are multiples of the golden ratio, which spreads them out for any number of pods.
await_turn() {
    ms=$((10000 - ($(date +%s%3N) - ${POD##*-} * 6180) % 10000))
    [ $(($(now) + ms / 1000)) -lt $deadline ] || ms=1000
    sleep "${ms}e-3"
}

# Runs the safe-to-stop check, and exits if the node may stop. Otherwise it sets `answer` to the output and `verdict` to the result, which is
# empty if the node has not responded. `in_memory` then keeps its last value.
check() {
    if has_left "$status"; then
        # `ashlar node safe-to-stop` considers only members, but a node that has left may still hold hints.
        ! has_delivered_hints "$status" || stop "this node has left the cluster"
        answer="it is not safe to stop $POD: it has not delivered its hints" verdict=wait
        return
    fi
    answer=$(porcelain "" ashlar node safe-to-stop "$POD") && stop "it is safe"
    verdict=$(field "$answer" verdict)
    [ -z "$verdict" ] || in_memory=$(field "$answer" only_in_memory)
    # Stop without waiting if a table has so few replicas that every restart makes it unavailable. If there are other reasons as well, the
    # verdict is "wait" until those have cleared.
    [ "$verdict" != never ] || stop "$answer"
}

# The local check may fail although the node is serving, so another node is asked too.
ask_peer() {
    find_peer || return 0
    ask "$peer" node safe-to-stop "$POD" >/dev/null && stop "$peer says that it is safe"
    [ -z "$(nodes_where "$view" "name == \"$POD\" && !down")" ] || running_at=$(now)
}

is_cut_off() { [ "$(nodes_where "$status" 'member && !down')" = "$POD" ]; }

# Succeeds if every pod is terminating and stopped pods are not being replaced, as when the namespace is deleted or the StatefulSet is
# scaled to zero. It fails if a node was already down when this hook began, because a rollout that reaches the last running pod looks the
# same.
is_dismantled() {
    gone=$(nodes_where "$status" 'member && down')
    [ "$gone" ] && [ -z "$down_at_first" ] && has_no_address "$CLIENT_SERVICE" || return 1
    for name in $gone; do has_no_address "$name.$DOMAIN" || return 1; done
}

down_at_first=$(nodes_where "$(status_of)" 'member && down')
running_at=$(now)
replaced_at=$running_at
installed_at=$running_at
serving_at=$running_at
connected_at=$running_at
while [ "$(now)" -lt $deadline ]; do
    await_turn
    status=$(status_of)
    ! is_forming "$status" || stop "this node has not joined the cluster"
    check
    say "waiting: $answer"

    if [ "$verdict" ]; then running_at=$(now); else ask_peer; fi
    [ $(($(now) - running_at)) -lt 120 ] || stop "the node has not responded for two minutes"

    # Stop if the release has been uninstalled, because the last pods would otherwise wait for nodes that never return.
    has_no_address "$DOMAIN" || installed_at=$(now)
    [ $(($(now) - installed_at)) -lt 15 ] || stop "the release has been uninstalled"

    is_dismantled || replaced_at=$(now)
    grace=60
    if [ "${in_memory:-}" = true ]; then
        # This node may hold the last copy of some data, so it waits longer.
        serving_at=$(now) connected_at=$(now) grace=360
    elif has_no_address "$CLIENT_SERVICE"; then
        connected_at=$(now)
    else
        serving_at=$(now)
        is_cut_off || connected_at=$(now)
    fi
    [ $(($(now) - replaced_at)) -lt $grace ] || stop "all pods have been deleted, and none has been replaced"
    # Stop if this node alone is cut off, for example by a bad release. It sees the others as down, but no quorum depends on it.
    [ $(($(now) - connected_at)) -lt 30 ] || stop "the node is cut off, and the cluster is serving without it"
    # Stop if no pod has been ready for six minutes, which is longer than a restarted node may wait for its hints.
    [ $(($(now) - serving_at)) -lt 360 ] || stop "no pod has been ready for six minutes"
done
say "stopping although it is not safe, because rollout.safeStopWaitSeconds has passed"
exit 1
