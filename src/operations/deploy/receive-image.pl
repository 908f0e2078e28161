# Copies $size bytes from the connection that begins with $hash, and reports each megabyte.
my ($hash, $size, $port, $silence_s, $megabyte) = @ARGV;
my ($AF_INET, $SOCK_STREAM, $received) = (2, 1, 0);
$SIG{ALRM} = sub { die "nothing arrived at TCP port $port for $silence_s s\n" };
alarm $silence_s;
socket(my $listener, $AF_INET, $SOCK_STREAM, 0) or die "socket: $!\n";
bind($listener, pack("S n x12", $AF_INET, $port)) && listen($listener, 16) or die "listen: $!\n";
while (accept(my $peer, $listener)) {
  vec(my $readable = "", fileno $peer, 1) = 1;
  my $bytes;
  next unless select($readable, undef, undef, 2) && sysread($peer, $bytes, 64) && $bytes eq $hash;
  syswrite($peer, "ok");
  while ($received < $size) {
    alarm $silence_s;
    my $count = sysread($peer, $bytes, 65536) or die "the connection ended early\n";
    print $bytes or die "write: $!\n";
    print STDERR "received $received\n" if ($received += $count) % $megabyte < $count;
  }
  exit;
}
