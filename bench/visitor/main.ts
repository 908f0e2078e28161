// Visits a site over HTTPS with a verified chain. Takes a `VisitorTask` as JSON, and prints JSON.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { setTimeout as pause } from 'node:timers/promises'
import { createSecureContext } from 'node:tls'

export type VisitTarget = { name: string; address: string; port?: number; method?: string }

export type VisitorTask = { rootFile: string } & (
  | { type: 'load'; target: VisitTarget; connections: number; requests: number }
  /** Creates `file`, and opens new connections until that is removed. */
  | { type: 'watch'; targets: VisitTarget[]; everyMs: number; timeoutMs: number; file: string }
)

/** In Unix milliseconds. */
export type TimedVisit = VisitTarget & { at: number; end: number; isServed: boolean }

const task: VisitorTask = JSON.parse(process.argv[2] ?? '')
const secureContext = createSecureContext({ ca: readFileSync(task.rootFile) })
const agent = new Agent({ keepAlive: task.type === 'load', secureContext })

const visit = ({ name, address, port, method }: VisitTarget, timeout: number): Promise<boolean> =>
  new Promise((resolve) => {
    const sent = request({ agent, host: address, port, method, timeout, headers: { host: name } })
    sent.on('response', (answer) =>
      answer.resume().on('close', () => resolve(answer.complete && answer.statusCode === 200)),
    )
    sent.on('timeout', () => sent.destroy()).on('error', () => resolve(false))
    sent.end()
  })

if (task.type === 'load') {
  let left = task.requests
  const send = async (): Promise<void> => {
    while (left-- > 0) if (!(await visit(task.target, 30_000))) throw new Error('a request failed')
  }
  await Promise.all(Array.from({ length: task.connections }, send))
  console.log('[]')
} else {
  const visits: Promise<TimedVisit>[] = []
  writeFileSync(task.file, '')
  for (let isLast = false; !isLast; await pause(task.everyMs)) {
    isLast = !existsSync(task.file)
    const at = Date.now()
    for (const target of task.targets)
      visits.push(
        visit(target, task.timeoutMs).then((isServed) => ({
          ...target,
          at,
          end: Date.now(),
          isServed,
        })),
      )
  }
  console.log(JSON.stringify(await Promise.all(visits)))
}
agent.destroy()
