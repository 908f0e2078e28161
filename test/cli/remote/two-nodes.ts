import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFakeNode, startServer } from '../../api/server/fake-node.ts'
import { openRequest } from '../../api/server/http-request.ts'
import { serfnode } from '../harness.ts'

/** A node in which commands run, and another one that it can ask; `own` is who the first one is. */
export const twoNodes = (own: { id: string; name: string }) => {
  const [here, far] = [createFakeNode(), createFakeNode()]
  const runDir = mkdtempSync(join(tmpdir(), 'sn-cli-remote-'))
  const served: Awaited<ReturnType<typeof startServer>>[] = []
  return {
    here,
    far,
    runDir,
    start: async (): Promise<void> => {
      writeFileSync(join(runDir, 'boot.json'), JSON.stringify(own))
      writeFileSync(join(runDir, 'own.json'), '{"Id":"c0ffee00dead","Name":"/own-container"}')
      served.push(
        await startServer(far),
        await startServer(here, [], {}, join(runDir, 'control.sock')),
      )
    },
    /** Asks the other one as the channel does it, without its encryption. */
    askFar: async (path: string, headers: object = {}) => {
      const [theirs] = served
      if (!theirs) throw new Error('not started')
      const answer = await openRequest(theirs, path, { headers: { ...headers } })
      return { status: answer.statusCode ?? 0, headers: answer.headers, body: answer }
    },
    run: (...argv: string[]) => serfnode(argv, { inNode: true, runDir }),
    end: async (): Promise<void> => {
      for (const one of served.reverse()) await one[Symbol.asyncDispose]()
      rmSync(runDir, { recursive: true, force: true })
    },
  }
}
