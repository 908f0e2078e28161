import type { Lab } from '../lab/lab.ts'

/**
 * Hosts of the lab share the folder that is the default, and each has its own /srv. They also share a
 * processor with other tests, so that nodes may take long to start.
 */
const VARIABLES = {
  ansible_user: 'root',
  serfnode_folder: '/srv/serfnode',
  serfnode_timeout: '300',
}

type Variables = Record<string, string>

const inWords = (variables: Variables): string[] =>
  Object.entries(variables).map(([name, value]) => `${name}=${value}`)

/** An inventory as in deploy/hosts.example; each of `hosts` is a line of its own variables. */
export const inventory = (hosts: Record<string, Variables>, variables: Variables = {}): string =>
  [
    '[serfnodes]',
    ...Object.entries(hosts).map(([host, own]) => [host, ...inWords(own)].join(' ')),
    '[serfnodes:vars]',
    ...inWords({ ...VARIABLES, ...variables }),
    '',
  ].join('\n')

/** The hosts of a lab, each by its name. */
export const inventoryHosts = (lab: Lab): Record<string, Variables> =>
  Object.fromEntries(lab.hosts.map(({ name, address }) => [name, { ansible_host: address }]))

/** `changed=N` for each host, as Ansible's recap has it. */
export const parseChangeCounts = (output: string): Record<string, number> =>
  Object.fromEntries(
    [...output.matchAll(/^(\S+) +: ok=\d+ +changed=(\d+)/gm)].map(([, host, count]) => [
      host ?? '',
      Number(count),
    ]),
  )

/** What the report at the end says of each host that is missing. */
export const parseMissingHosts = (output: string): Record<string, string> => {
  const report =
    /TASK \[serfnode : Report the addresses of the nodes\][\s\S]*?\n\n/.exec(output)?.[0] ?? ''
  // A long text is broken into lines.
  const lines = report.replace(/\n {8}/g, ' ').matchAll(/^ +- '?(\S+): MISSING: (.*?)'?$/gm)
  return Object.fromEntries([...lines].map(([, host, why]) => [host ?? '', why ?? '']))
}
