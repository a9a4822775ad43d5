# fish completion for ashlar(1)

# `ashlar --complete` prints the candidates with their descriptions, or ":files" to ask for file names.
function __ashlar_complete
    set -l words (commandline -opc)
    set -l word (commandline -ct)
    set -l begun (string match -r -- '^--[^=]*=' $word)
    for line in ($words[1] --complete $words[2..-1] $word 2>/dev/null)
        if test $line = :files
            __fish_complete_path (string replace -r -- '^--[^=]*=' '' $word)
        else
            echo -- "$begun$line"
        end
    end
end

complete -c ashlar -f -a '(__ashlar_complete)'
