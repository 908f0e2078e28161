# Prints the options of a resolv.conf as one word, such as `options=ndots:5,edns0,`.
BEGIN { printf "options=" }
$1 == "options" { for (i = 2; i <= NF; i++) printf "%s,", $i }
