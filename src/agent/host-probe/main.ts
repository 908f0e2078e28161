// The program that `serfnode doctor` runs in a host's containers. Its argument is a request, and it
// prints one report. It is no part of the agent: the command sends it along, so it also runs in the
// nodes of older releases.
import type { ProbeRequest } from '../../views/schema/host-probe.ts'
import { probeHostNetwork } from './probe-host-network.ts'
import { probeNode } from './probe-node.ts'
import { listResolvers, queryDns } from './query-dns.ts'

const probe = async (request: ProbeRequest): Promise<object> => {
  if (request.type === 'node') return probeNode(request)
  if (request.type === 'hostNetwork') return probeHostNetwork(request.targets, request.runDir)
  const server = request.server ?? (await listResolvers())[0]
  if (server === undefined) return { reply: 'silent' }
  return { reply: await queryDns(server, request.name, request.port) }
}

process.title = 'serfnode doctor'
probe(JSON.parse(process.argv.at(-1) ?? '')).then(
  (report) => process.stdout.write(JSON.stringify(report), () => process.exit()),
  (error: unknown) => process.stderr.write(`${error}`, () => process.exit(1)),
)
