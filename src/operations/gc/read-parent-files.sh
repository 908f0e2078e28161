# For each volume that has a parent.json, prints the volume's index and that one-line file.
cd /volumes || exit
for index in *; do if [ -f "$index/parent.json" ]; then echo "$index $(cat "$index/parent.json")"; fi; done
