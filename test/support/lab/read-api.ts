import type { LabHost } from './host.ts'

/** It waits for a node that is just starting, and fails unless the status is 200. */
const GET = `use IO::Socket::UNIX;
my $api;
for (1 .. 400) { last if $api = IO::Socket::UNIX->new('/run/serfnode/control.sock'); select undef, undef, undef, 0.05 }
print { $api // die "no API: $!" } "GET $ARGV[0] HTTP/1.0\\r\\nHost: localhost\\r\\n\\r\\n";
my ($head, $body) = split /\\r\\n\\r\\n/, join('', <$api>), 2;
$head =~ /^\\S+ 200/ or die "$head $body";
print $body`

/** Asks the node of a host, of any version. Perl starts in a tenth of the time of the command. */
export const readApi = (host: LabHost, path: string): Promise<string> =>
  host.docker('exec', 'serfnode-host', 'perl', '-e', GET, path)
