# A change to a file that is shared with the complete copy would change that too.
for folder; do [ ! -d "$folder" ] || find "$folder" ! -type d -links +1 -delete; done
