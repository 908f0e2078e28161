import type { Lab } from '../lab/lab.ts'

/**
 * Lab hosts share the default folder, but each has its own /srv. They also share the processor with other
 * tests, so nodes may take long to start.
 */
const VARIABLES = {
  ansible_user: 'root',
  serfnode_folder: '/srv/serfnode',
  serfnode_timeout: '300',
}

type Variables = Record<string, string>

const toAssignments = (variables: Variables): string[] =>
  Object.entries(variables).map(([name, value]) => `${name}=${value}`)

/** An inventory like deploy/hosts.example, with one line of variables for each of `hosts`. */
export const inventory = (hosts: Record<string, Variables>, variables: Variables = {}): string =>
  [
    '[serfnodes]',
    ...Object.entries(hosts).map(([host, hostVariables]) =>
      [host, ...toAssignments(hostVariables)].join(' '),
    ),
    '[serfnodes:vars]',
    ...toAssignments({ ...VARIABLES, ...variables }),
    '',
  ].join('\n')

/** The hosts of a lab, by name. */
export const inventoryHosts = (lab: Lab): Record<string, Variables> =>
  Object.fromEntries(lab.hosts.map(({ name, address }) => [name, { ansible_host: address }]))

/** The `changed=N` of each host in Ansible's recap. */
export const parseChangeCounts = (output: string): Record<string, number> =>
  Object.fromEntries(
    [...output.matchAll(/^(\S+) +: ok=\d+ +changed=(\d+)/gm)].map(([, host, count]) => [
      host ?? '',
      Number(count),
    ]),
  )

/** The reason for each missing host in the final report. */
export const parseMissingHosts = (output: string): Record<string, string> => {
  const report =
    /TASK \[serfnode : Report the addresses of the nodes\][\s\S]*?\n\n/.exec(output)?.[0] ?? ''
  // Long messages are wrapped.
  const lines = report.replace(/\n {8}/g, ' ').matchAll(/^ +- '?(\S+): MISSING: (.*?)'?$/gm)
  return Object.fromEntries([...lines].map(([, host, reason]) => [host ?? '', reason ?? '']))
}
