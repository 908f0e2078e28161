// The pages of the command reference: one for each group of `--help`, and one for `serfnode compose`.

import { COMPOSE_COMMANDS } from '../../../src/cli/compose/registry.ts'
import { HELP_GROUPS } from '../../../src/cli/help/groups.ts'

export type ReferenceGroup = {
  /** In reference/ of the website. */
  file: string
  title: string
  /** The page opens with this text and these command lines. */
  usualCase: string
  example: readonly string[]
  commands: readonly string[]
}

export const COMPOSE_PAGE = 'cli-compose.md'

const PAGES: Readonly<Record<string, Omit<ReferenceGroup, 'commands'>>> = {
  Apps: {
    file: 'cli-apps.md',
    title: 'Commands for apps',
    usualCase:
      'Run these commands in the folder of a Compose file. `up` deploys the file, and later applies its changes. `rollback` undoes the last deploy.',
    example: ['serfnode up', 'serfnode rollback'],
  },
  Hosts: {
    file: 'cli-hosts.md',
    title: 'Commands for hosts and data',
    usualCase:
      'These commands manage the servers of a cluster, and the volumes and backups on them. A cluster usually begins with `host add --new`, from a laptop that can log in to the servers.',
    example: ['serfnode host add --new shop 203.0.113.11 203.0.113.12', 'serfnode -c shop host ls'],
  },
  'Node images': {
    file: 'cli-node-images.md',
    title: 'Commands for node images',
    usualCase:
      'A node image starts the containers that its [serfnode.yml](serfnode-yml.md) lists. You create a project, build its image, and run that as a node.',
    example: ['serfnode init web', 'serfnode build web -t my_web', 'serfnode run my_web'],
  },
  Inspection: {
    file: 'cli-inspection.md',
    title: 'Commands for inspection',
    usualCase:
      'Begin with `ps`, which lists what runs, and says why something does not. `logs` prints the output of a service, and `doctor` checks the hosts and their network.',
    example: ['serfnode ps', 'serfnode logs web --since 10m', 'serfnode doctor'],
  },
}

export const REFERENCE_GROUPS: readonly ReferenceGroup[] = [
  ...HELP_GROUPS.map(({ title, rows }) => {
    const page = PAGES[title]
    if (!page) throw new Error(`the group ${title} has no page: add one to reference-groups.ts`)
    const commands = rows.flatMap(([names]) => names).filter((name) => name !== 'compose')
    return { ...page, commands }
  }),
  {
    file: COMPOSE_PAGE,
    title: 'Commands of serfnode compose',
    usualCase:
      'Write `serfnode compose` in place of `docker compose`, and the command acts on all hosts. [Compose commands](compose-commands.md) has the rules.',
    example: ['serfnode compose up -d', 'serfnode compose logs -f web'],
    commands: Object.keys(COMPOSE_COMMANDS).map((name) => `compose ${name}`),
  },
]
