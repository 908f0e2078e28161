import type { CommandName } from '../registry.ts'

/** A section of `--help`. Related commands share a line, so that all fit on one screen. */
type HelpGroup = {
  title: string
  rows: readonly [commands: readonly (CommandName | 'compose')[], purpose: string][]
}

export const HELP_GROUPS: readonly HelpGroup[] = [
  {
    title: 'Apps',
    rows: [
      [['up', 'down', 'history', 'rollback'], 'deploy; remove; list releases; return to one'],
      [['start', 'stop', 'restart', 'scale'], 'control services, and their number of replicas'],
      [['exec', 'forward'], 'run a command in a service; reach its port'],
      [
        ['ingress ls', 'ingress root', 'jobs ls', 'jobs run'],
        'URLs and certificates; scheduled jobs',
      ],
      [['config', 'compose'], "print the resolved file; Compose's commands"],
      [['plugin install', 'plugin rm'], 'act as docker serfnode or docker compose; undo'],
    ],
  },
  {
    title: 'Hosts',
    rows: [
      [['host ls', 'host address', 'host label'], 'list the hosts; their addresses and labels'],
      [['host add', 'host rm', 'leave'], 'add servers; remove a dead one; uninstall one'],
      [['host drain', 'host undrain', 'host reboot'], 'empty a host; use it again; reboot in turn'],
      [['host set', 'host settings', 'upgrade'], 'configure all hosts; upgrade Serfnode on them'],
      [['host reset', 'host takeover'], 'make a clone a new host, or the old one'],
      [['rebalance', 'what-if'], 'spread the replicas; simulate a dead host'],
      [['token', 'keys', 'kv'], 'the join token, gossip keys and shared values'],
      [
        ['context add', 'context use', 'context ls', 'context rm'],
        'connect to a cluster; select, list or forget',
      ],
      [['move', 'promote', 'volume copy'], 'move data; use or renew its standby copy'],
      [
        ['volume ls', 'volume rm', 'volume convert'],
        'list or delete volumes; make one of a folder',
      ],
      [['volume export', 'volume import'], 'write or read a tar archive'],
      [['backup ls', 'backup now', 'backup restore'], 'list, take or restore off-site backups'],
      [['volume accept', 'volume forget'], 'start without the standby; start empty'],
    ],
  },
  {
    title: 'Node images',
    rows: [
      [['init', 'validate', 'build'], 'create, check and build a node project'],
      [['run', 'deploy', 'rm', 'gc'], 'start a node here or by ssh; remove; clean up'],
      [['drain', 'undrain'], 'take a node out of service; put it back'],
      [['event', 'query', 'lead'], 'send an event or a query; choose a leader'],
    ],
  },
  {
    title: 'Inspection',
    rows: [
      [['ps', 'top', 'logs', 'explain'], 'list what runs; watch it; its logs; why there'],
      [['doctor', 'status', 'members'], 'check all hosts; show one node; list them all'],
      [['alerts ls', 'alerts test'], 'list what is wrong; test who is told'],
      [['events', 'handlers', 'open'], "a node's events and handlers; the dashboard"],
      [['completion', 'version'], 'print the shell completion; print the versions'],
    ],
  },
]

/** The options that every command takes. */
export const ENGINE_OPTIONS: readonly [flags: string, purpose: string][] = [
  ['-H, --host ADDRESS', 'unix:///PATH, tcp://HOST:PORT or ssh://USER@HOST'],
  ['-c, --context NAME', 'a name from: serfnode context ls'],
]

export const USAGE = 'serfnode [-H ADDRESS | -c NAME] COMMAND [OPTIONS]'
