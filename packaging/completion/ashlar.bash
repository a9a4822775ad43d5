# bash completion for ashlar(1)                                                    -*- shell-script -*-

# Rebuilds the words up to the cursor as the shell reads them, because readline splits HOST:PORT and --name=value.
_ashlar_words() {
    local rest=${COMP_LINE:0:COMP_POINT} piece i
    words=()
    for ((i = 0; i <= COMP_CWORD; i++)); do
        piece=${COMP_WORDS[i]}
        if ((i > 0)) && [[ $rest != [[:space:]]* ]]; then
            words[-1]+=$piece
        else
            words+=("$piece")
        fi
        rest=${rest#"${rest%%[![:space:]]*}"}
        rest=${rest#"$piece"}
    done
}

# `ashlar --complete` prints the candidates, or ":files" to ask for file names. Only file names get a slash if they match a directory.
_ashlar() {
    local words
    _ashlar_words
    mapfile -t COMPREPLY < <("${words[0]}" --complete "${words[@]:1}" 2>/dev/null | cut -f1)
    if [[ ${COMPREPLY[0]} == :files ]]; then
        local word=${words[-1]}
        [[ $word == --*=* ]] && word=${word#*=}
        compopt -o filenames 2>/dev/null
        mapfile -t COMPREPLY < <(compgen -f -- "$word")
    fi
}

complete -F _ashlar ashlar
