import { CommandError } from '../../../lib/command-error.ts'
import { untilAborted } from '../../../lib/time.ts'
import { forwardPort, type PortPair } from '../../../operations/forward/forward-port.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { argument, defineCommand } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'

/** Throws CommandError `usage`. */
export const parsePortPair = (text: string): PortPair => {
  const [, first, second] = /^(?:(\d+):)?(\d+)(?:\/tcp)?$/.exec(text) ?? []
  const [local, remote] = [Number(first ?? second), Number(second)]
  if (remote > 0 && Math.max(local, remote) <= 65_535) return { local, remote }
  throw new CommandError(
    'usage',
    `${text}: expected a TCP port as [LOCAL:]PORT, such as 5432 or 15432:5432`,
  )
}

export const forward = defineCommand<ProjectOptions & { service: string; port: string }>({
  summary: "open a service's port on this machine's loopback",
  description:
    'Prints the local address, and passes its TCP connections to a running replica on any host, until Ctrl-C. The port need not be published. New connections follow the service through updates, moves and failovers. At most 500 can be open at once.',
  arguments: [
    argument('<service>', 'SERVICE, PROJECT/SERVICE, or a replica such as web.2'),
    argument(
      '<port>',
      '[LOCAL:]PORT, with the port inside the container; LOCAL 0 takes a free one',
    ),
  ],
  options: projectOptions(),
  examples: [
    ['serfnode forward db 5432', 'then, in another terminal: psql -h 127.0.0.1'],
    ['serfnode forward admin 8080:80', 'port 80 of the service at http://127.0.0.1:8080'],
  ],
  runsIn: 'anywhere',
  run: async ({ port, ...options }, context) => {
    const ports = parsePortPair(port)
    if (context.inNode) {
      throw new CommandError('usage', 'the loopback inside a node is not that of its machine', {
        hint: 'run this command on your own machine, or on the host',
      })
    }
    context.out.line(await forwardPort({ ...options, ports }, context))
    context.err.line(
      `This address leads to port ${ports.remote} of ${options.service}. Press Ctrl-C to close it.`,
    )
    await untilAborted(context.signal)
    return 0
  },
})
