// Connects `RUN --mount=type=ssh` to an ssh agent of this machine. The keys never leave the agent.
import { connect } from 'node:net'
import { Readable } from 'node:stream'
import { GRPC_STATUS, GrpcError, type GrpcMethod, readRequest } from './grpc.ts'
import { getBytes, getString, readFields, writeBytes } from './protobuf.ts'

/** `agents` has the path of each agent's socket, by the id that the Dockerfile uses. */
export const createSshMethods = (
  agents: ReadonlyMap<string, string>,
): Record<string, GrpcMethod> => {
  const requireAgent = (id: string | undefined): string => {
    const path = agents.get(id || 'default')
    if (path !== undefined) return path
    throw new GrpcError(GRPC_STATUS.notFound, `unset ssh forward key ${id || 'default'}`)
  }
  return {
    '/moby.sshforward.v1.SSH/CheckAgent': async function* (call) {
      requireAgent(getString(await readRequest(call), 1))
      yield Buffer.alloc(0)
    },
    '/moby.sshforward.v1.SSH/ForwardAgent': async function* ({ messages, metadata }) {
      const agent = connect(requireAgent(metadata('buildkit.ssh.id')[0]))
      Readable.from(messages)
        .map((message: Buffer) => getBytes(readFields(message), 1))
        .on('error', (error) => agent.destroy(error))
        .pipe(agent)
      for await (const chunk of agent) yield writeBytes(1, chunk)
    },
  }
}
