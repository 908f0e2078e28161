import { writeFile } from 'node:fs/promises'
import { request } from 'node:http'
import { CONTROL_SOCKET, KV_FILE } from '../../src/agent/node/paths.ts'
import { docker } from '../../test/support/docker.ts'
import { eventually } from '../../test/support/eventually.ts'
import { startNodes } from '../kit/nodes.ts'
import { getContainerPid } from '../kit/processes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'

const TOMBSTONES = 100_000
const WARM_UP_WRITES = 20

const call = (socketPath: string, path: string, body?: object): Promise<string> =>
  new Promise((resolve, reject) => {
    const options = {
      socketPath,
      path,
      method: body ? 'POST' : 'GET',
      headers: { 'content-type': 'application/json' },
    }
    request(options, async (response) => {
      const text = Buffer.concat(await response.toArray()).toString()
      if ((response.statusCode ?? 500) < 300) resolve(text)
      else reject(new Error(`${path}: ${text}`))
    })
      .on('error', reject)
      .end(body && JSON.stringify(body))
  })

/** Restarts the node with this many tombstones in its store, and times its writes. */
const measureWrites = async (
  context: ScenarioContext,
  container: string,
  tombstones: number,
): Promise<number[]> => {
  const inNode = async (path: string) => `/proc/${await getContainerPid(container)}/root${path}`
  const records = Array.from({ length: tombstones }, (_, index) => ({
    key: `removed/${index}`,
    epoch: Date.now(),
    by: 'bench',
  }))
  await writeFile(await inNode(KV_FILE), JSON.stringify({ format: 1, records }))
  await docker('restart', container)
  const socket = await inNode(CONTROL_SOCKET)
  const loaded = JSON.parse(await eventually(() => call(socket, '/v1/records/kv'))).records.length
  if (loaded !== tombstones) throw new Error(`the node has ${loaded} of ${tombstones} tombstones`)

  const samples: number[] = []
  for (let run = -WARM_UP_WRITES; run < context.runs(100); run += 1) {
    const startedAt = performance.now()
    await call(socket, '/v1/kv', { key: 'counter', value: String(run) })
    if (run >= 0) samples.push(performance.now() - startedAt)
  }
  return samples
}

export const tombstones: Scenario = {
  name: 'tombstones',
  title: 'a write to a key-value store from which many keys were removed',
  run: async (context) => {
    const [node] = await startNodes(context, ['one'])
    const plain = await measureWrites(context, node!.container, 0)
    const samples = await measureWrites(context, node!.container, TOMBSTONES)
    return [
      {
        name: 'a write to the key-value store, with 100,000 tombstones',
        measured:
          'from `POST /v1/kv` over the control socket until the response, which says that the value is on disk; compared: the same node without tombstones',
        unit: 'ms',
        samples,
        plain: { what: 'no tombstones', samples: plain },
        target: { of: 'median', atMost: 20 },
      },
    ]
  },
}
