import { formatEngineAddress } from '../../../drivers/docker/endpoint/address.ts'
import {
  contextName,
  DEFAULT_CONTEXT,
  listEngines,
  resolveEngine,
} from '../../../drivers/docker/endpoint/resolve.ts'
import { describeError } from '../../../lib/errors.ts'
import { defineCommand, jsonOption } from '../../command.ts'
import { defaultSocketPath } from '../../engine/choice.ts'
import { printable } from '../../output/printable.ts'
import { warn } from '../../output/screen.ts'
import { type Column, renderTable } from '../../output/table.ts'

type Options = { json?: boolean }

type Shown = { name: string; address: string; tls: boolean; current: boolean; description?: string }

const COLUMNS: Column<Shown>[] = [
  { title: 'NAME', value: ({ name, current }) => (current ? `${name} *` : name), rank: 0 },
  { title: 'ENGINE', value: ({ address }) => address, rank: 1, least: 12 },
  { title: 'TLS', value: ({ tls }) => (tls ? 'yes' : ''), rank: 3, cut: 'never', optional: true },
  { title: 'NOTE', value: (one) => one.description ?? '', rank: 2, cut: 'end', optional: true },
]

export const contextLs = defineCommand<Options>({
  summary: 'list the Docker engines that you can choose by name',
  description:
    "Lists Docker's contexts and the machines of docker-machine, without connecting to them. Choose one for a single command with --context, or for all commands with: docker context use NAME",
  arguments: [],
  options: [jsonOption()],
  examples: [
    ['serfnode hosts', 'all engines; * marks the one that commands use'],
    ['serfnode --context h1 ps', 'run a command on one of them'],
    ['serfnode --host ssh://ops@10.0.0.5 ps', 'run a command on an engine that is not in the list'],
  ],
  place: 'anywhere',
  run: async ({ json }, { engine, env, out, err }) => {
    const current = await contextName(engine, env)
    const { found, problems } = await listEngines(env)
    const here = await resolveEngine({ context: DEFAULT_CONTEXT }, env, () =>
      defaultSocketPath(env),
    )
    const shown = [here, ...found].map(({ name, address, description }) => ({
      name,
      address: formatEngineAddress(address),
      tls: address.type === 'tcp' && address.tls !== undefined,
      current: name === current,
      ...(description !== undefined && { description }),
    }))
    if (json) out.line(JSON.stringify(shown))
    else out.write(renderTable(COLUMNS, shown, out))
    for (const problem of problems) {
      warn(err, printable(describeError(problem)))
    }
    return 0
  },
})
