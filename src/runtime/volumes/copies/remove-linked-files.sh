# A file of an unfinished copy that has a third name is linked within a copy, not only with the one before.
find "$1" ! -type d -links +2 -delete
