$1 == "nameserver" { list = list " " $2 }
END { print "servers" list }
