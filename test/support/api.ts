import { resolve } from 'node:path'
import { docker, tryDocker } from './docker.ts'
import { eventually } from './eventually.ts'
import { buildTools } from './tools-image.ts'

/** An image with curl and Python: stock programs, nothing of ours. */
export const API_TOOLS = 'serfnode-test-api-tools'

export const buildApiTools = (): Promise<void> =>
  buildTools(API_TOOLS, resolve(import.meta.dirname, 'api-tools'))

export type HttpResult = { status: number; text: string }

/** What curl says in a container; status 0: it reached nobody. */
export const curl = async (container: string, ...args: string[]): Promise<HttpResult> => {
  const all = ['exec', container, 'curl', '-s', '-w', '\n%{http_code}', ...args]
  const { stdout } = await tryDocker(all)
  const at = stdout.lastIndexOf('\n')
  return { status: Number(stdout.slice(at + 1)), text: stdout.slice(0, at) }
}

/** Waits until the agent of a node sees so many live members, too: it may be a moment behind its serf. */
export const untilAgentSees = (node: string, count: number): Promise<void> =>
  eventually(
    async () => {
      const { members } = JSON.parse((await control(node, '/v1/members')).text)
      const alive = members.filter(({ status }: { status: string }) => status === 'alive')
      if (alive.length !== count) throw new Error(`${node} sees ${JSON.stringify(alive)}`)
    },
    { every: 100 },
  )

const CALL = `
const [path, method, body] = process.argv.slice(1)
const options = { socketPath: '/run/serfnode/control.sock', path, method, headers: body ? { 'content-type': 'application/json' } : {} }
require('node:http').request(options, (answer) => {
  let text = ''
  answer.on('data', (piece) => { text += piece })
  answer.on('end', () => console.log(text + '\\n' + answer.statusCode))
}).end(body)`

/** A call at a node's control socket, by the node's own Node. */
export const control = async (
  node: string,
  path: string,
  { method = 'GET', body }: { method?: string; body?: object } = {},
): Promise<HttpResult> => {
  const args = [path, method, ...(body ? [JSON.stringify(body)] : [])]
  const stdout = await docker('exec', node, 'node', '-e', CALL, ...args)
  const at = stdout.lastIndexOf('\n')
  return { status: Number(stdout.slice(at + 1)), text: stdout.slice(0, Math.max(0, at)) }
}
