# Prints an SQLite database with a write-ahead log near the top of the folder $1. Bytes 18 and 19 say so.
cd "$1" || exit
find . -maxdepth 3 -type f \( -name '*.db' -o -name '*.sqlite*' -o -name '*-wal' \) -print0 |
  perl -0ne 'chomp; s/-wal$//; open F, "<", $_ or next; read F, $head, 20;
    print substr($_, 2) and exit if $head =~ /^SQLite format 3\0..\x02\x02/s'
