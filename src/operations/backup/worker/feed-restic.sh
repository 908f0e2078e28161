# Asks for the data with a line on descriptor 4, and passes it on from descriptor 3. restic would take
# a closed pipe for the end of the data, so this fails unless a line follows on descriptor 4.
echo >&4 && cat <&3 && read -r _ <&4
