import { pause } from '../../../src/lib/time.ts'
import { indent, type RunningNode } from '../demo.ts'

const DONE_WITHIN_MS = 30_000

/** Submits a job, waits for its result, and suggests what to try next. */
export const report = async (nodes: RunningNode[], signal: AbortSignal): Promise<string> => {
  const port = nodes.find((node) => node.port !== undefined)?.port
  const api = `http://localhost:${port}`
  const request = async (path: string, body?: string): Promise<string> => {
    const post = body === undefined ? {} : { method: 'POST', body }
    const response = await fetch(`${api}${path}`, { ...post, signal: AbortSignal.timeout(5_000) })
    return (await response.text()).trim()
  }
  const job = '{"number": 91}'
  const accepted = await request('/jobs', job)
  const path = `/jobs/${JSON.parse(accepted).id}`
  let result = await request(path)
  for (const end = Date.now() + DONE_WITHIN_MS; !result.includes('done'); ) {
    if (Date.now() > end) throw new Error(`the job is not done: ${result}`)
    await pause(200, signal)
    result = await request(path)
  }
  return `
A job
    curl ${api}/jobs -d '${job}'
${indent(accepted)}
    curl ${api}${path}
${indent(result)}
    curl ${api}/workers
${indent(await request('/workers'))}

Look around
    docker kill jobs-worker1                 its job goes to the other one
    docker start jobs-worker1                and it is counted again
    npx serfnode ps                          all children, with their state

Stop
    npm run demo -- jobs --stop              removes containers and volumes, keeps the images
    npm run demo -- jobs --stop --images     removes the images too
`
}
