// The two ways out for a machine that has a copy of another host's identity.

import { replaceOriginal, resetClone } from '../../../operations/hosts/resolve-clone.ts'
import { defineCommand } from '../../command.ts'

export const hostReset = defineCommand<object>({
  summary: 'give a cloned machine an identity of its own',
  description:
    'Run it on the clone, which then joins the cluster as a new host. Removes its copies of the containers of replicas. Its volumes stay, and services keep using those of the original. Any other host refuses the command.',
  arguments: [],
  options: [],
  examples: [['serfnode host reset', 'then, to move replicas to it: serfnode rebalance']],
  runsIn: 'anywhere',
  run: async (_, context) => {
    const id = await resetClone(context)
    context.err.line(`this machine is now a host of its own, with the id ${id}`)
    return 0
  },
})

export const hostTakeover = defineCommand<object>({
  summary: 'let a cloned machine replace its original',
  description:
    'Run it on the clone, once the original is switched off. The clone then runs the replicas of that host, with its own copy of their data. If the original returns, it is treated as the clone.',
  arguments: [],
  options: [],
  examples: [['serfnode host takeover', 'after restoring a snapshot beside a broken machine']],
  runsIn: 'anywhere',
  run: async (_, context) => {
    await replaceOriginal(context)
    context.err.line('this machine has taken the place of its original')
    return 0
  },
})
