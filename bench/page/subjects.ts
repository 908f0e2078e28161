/** One table of the page: whose figures it has, and what one needs to know to read it. */
export type Subject = { title: string; scenarios: readonly string[]; about?: string }

export const SUBJECTS: readonly Subject[] = [
  {
    title: 'An idle node',
    scenarios: ['idle'],
    about:
      'In RSS, memory that processes share counts for each of them; in PSS it is divided among them. CPU is in percent of one core.',
  },
  {
    title: 'The image',
    scenarios: ['image'],
  },
  { title: 'Nodes that start and stop', scenarios: ['start', 'join', 'stop'] },
  {
    title: 'Processes that die',
    scenarios: ['child', 'health', 'agent', 'serf'],
    about:
      'A child is one of your containers. The agent and Serf are the two processes of a node that keep it in the cluster.',
  },
  {
    title: 'Hosts that die or are cut off',
    scenarios: ['host-killed', 'cuts', 'forgotten'],
    about:
      'A cut is healed when every node lists all others again. [How a node finds out](cuts.md) has a page of its own.',
  },
  { title: 'Lost packets and new addresses', scenarios: ['loss', 'address'] },
  {
    title: 'Large clusters',
    scenarios: ['many', 'crowd'],
    about:
      'For 200 and 1,000 members one real node reads its list from a stand-in for Serf. The 50 nodes are real.',
  },
  {
    title: 'Names in DNS and in the hosts file',
    scenarios: ['dns', 'reads'],
    about:
      'The reads check that no program ever finds a hosts file that is half written, while the agent rewrites it.',
  },
  {
    title: 'Events, handlers and queries',
    scenarios: ['events', 'bursts', 'query'],
    about:
      'A handler module is a file of yours that stays loaded; bare Serf starts a program for each event.',
  },
  {
    title: 'The HTTP API',
    scenarios: ['http'],
    about: 'A watcher is a client that waits for changes in the list of members.',
  },
  {
    title: 'Services of a Compose file',
    scenarios: ['services'],
    about:
      'Beside [`serfnode up`](compose.md), Docker Compose starts the same file. Both run on one host.',
  },
  {
    title: 'Hosts that share the work',
    scenarios: ['takeover', 'takeover-two', 'host-cost', 'hundred-hosts'],
    about:
      'Docker Swarm runs the same file as [Serfnode](hosts.md), on a second lab, with its default times and `endpoint_mode: dnsrr`. All hosts share the processors of one machine.',
  },
  {
    title: 'A service on another host',
    scenarios: ['relay', 'shared'],
    about:
      'The [forwarder](reach.md#names-and-ports) leads to ports that no host publishes, encrypted. The [relay](reach.md#the-relay) publishes the ports of a node that runs already. Both are compared with a port that Docker publishes. `all.ROLE` shares connections over all members of a role.',
  },
  {
    title: 'The page',
    scenarios: ['page'],
    about: 'It is what [`serfnode open`](page.md) shows. At 60 frames a second, one takes 17 ms.',
  },
  { title: 'Rotating the gossip key', scenarios: ['keys'] },
  {
    title: 'Deploying',
    scenarios: ['deploy'],
    about: 'Three hosts are deployed with [one command](deploy.md).',
  },
]
