# Runs the script that the first line of the input encodes.
read -r line && eval "$(echo "$line" | base64 -d)"
