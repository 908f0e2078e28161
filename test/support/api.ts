import { resolve } from 'node:path'
import { docker, tryDocker } from './docker.ts'
import { eventually } from './eventually.ts'
import { buildTools } from './tools-image.ts'

/** An image with only stock programs: curl and Python. */
export const API_TOOLS = 'serfnode-test-api-tools'

export const buildApiTools = (): Promise<void> =>
  buildTools(API_TOOLS, resolve(import.meta.dirname, 'api-tools'))

type HttpResult = { status: number; text: string }

/** Runs curl in a container. Status 0 means that there was no response. */
export const curl = async (container: string, ...args: string[]): Promise<HttpResult> => {
  const command = ['exec', container, 'curl', '-s', '-w', '\n%{http_code}', ...args]
  const { stdout } = await tryDocker(command)
  const lastLine = stdout.lastIndexOf('\n')
  return { status: Number(stdout.slice(lastLine + 1)), text: stdout.slice(0, lastLine) }
}

/** Waits until the agent of a node lists `count` live members. It may lag a moment behind its Serf. */
export const untilAgentSees = (node: string, count: number): Promise<void> =>
  eventually(
    async () => {
      const { members } = JSON.parse((await control(node, '/v1/members')).text)
      const alive = members.filter(({ status }: { status: string }) => status === 'alive')
      if (alive.length !== count) throw new Error(`${node} sees ${JSON.stringify(alive)}`)
    },
    { every: 100 },
  )

const REQUEST_SCRIPT = `
const [path, method, body] = process.argv.slice(1)
const options = { socketPath: '/run/serfnode/control.sock', path, method, headers: body ? { 'content-type': 'application/json' } : {} }
require('node:http').request(options, (answer) => {
  let text = ''
  answer.on('data', (piece) => { text += piece })
  answer.on('end', () => console.log(text + '\\n' + answer.statusCode))
}).end(body)`

/** Sends a request to a node's control socket, using the Node.js inside the node. */
export const control = async (
  node: string,
  path: string,
  { method = 'GET', body }: { method?: string; body?: object } = {},
): Promise<HttpResult> => {
  const args = [path, method, ...(body ? [JSON.stringify(body)] : [])]
  const stdout = await docker('exec', node, 'node', '-e', REQUEST_SCRIPT, ...args)
  const lastLine = stdout.lastIndexOf('\n')
  return {
    status: Number(stdout.slice(lastLine + 1)),
    text: stdout.slice(0, Math.max(0, lastLine)),
  }
}
