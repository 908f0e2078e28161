import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFakeNode, startServer } from '../api/server/fake-node.ts'
import { openRequest } from '../api/server/http-request.ts'
import { serfnode } from '../cli/harness.ts'

/** A local node named by `self`, in which commands run, and a remote node that it can query. */
export const twoNodes = (self: { id: string; name: string }) => {
  const [local, remote] = [createFakeNode(), createFakeNode()]
  const runDir = mkdtempSync(join(tmpdir(), 'sn-cli-remote-'))
  const servers: Awaited<ReturnType<typeof startServer>>[] = []
  return {
    local,
    remote,
    runDir,
    start: async (): Promise<void> => {
      writeFileSync(join(runDir, 'boot.json'), JSON.stringify(self))
      writeFileSync(join(runDir, 'own.json'), '{"Id":"c0ffee00dead","Name":"/own-container"}')
      servers.push(
        await startServer(remote),
        await startServer(local, [], {}, join(runDir, 'control.sock')),
      )
    },
    /** Queries the remote node as the peer channel does, but without encryption. */
    queryRemote: async (path: string, headers: object = {}) => {
      const [remoteServer] = servers
      if (!remoteServer) throw new Error('not started')
      const response = await openRequest(remoteServer, path, { headers: { ...headers } })
      return { status: response.statusCode ?? 0, headers: response.headers, body: response }
    },
    run: (...argv: string[]) => serfnode(argv, { inNode: true, runDir }),
    end: async (): Promise<void> => {
      for (const server of servers.reverse()) await server[Symbol.asyncDispose]()
      rmSync(runDir, { recursive: true, force: true })
    },
  }
}
