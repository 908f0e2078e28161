import { rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import type { FakeSerf } from './serf.ts'

/** A command from the benchmark, as one line of JSON. The response is one line too. */
export type ControlCommand =
  | { do: 'members'; count: number }
  | { do: 'move'; index: number }
  /** Members from `first` on join and leave, one every `everyMs`. 0 stops the churn. */
  | { do: 'churn'; first: number; count: number; everyMs: number }

export type ControlResponse = {
  /** `Date.now()` after the member list changed. */
  at: number
  /** For `move`: the new address. */
  address?: string
  /** For `churn`: the number of changes so far. */
  changes: number
}

/** Accepts commands on a Unix socket, which the benchmark reaches through a bind mount. */
export const serveControl = (path: string, serf: FakeSerf): void => {
  let churnTimer: NodeJS.Timeout | undefined
  let changes = 0

  const execute = (command: ControlCommand): Omit<ControlResponse, 'at' | 'changes'> => {
    if (command.do === 'move') return { address: serf.move(command.index) }
    if (command.do === 'members') serf.setMembers(command.count)
    if (command.do === 'churn') {
      clearInterval(churnTimer)
      const { first, count, everyMs } = command
      if (everyMs > 0) {
        churnTimer = setInterval(() => {
          serf.toggle(first + Math.floor(Math.random() * count))
          changes += 1
        }, everyMs)
      }
    }
    return {}
  }

  rmSync(path, { force: true })
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    createInterface({ input: socket }).on('line', (line) => {
      const result = execute(JSON.parse(line))
      socket.write(
        `${JSON.stringify({ ...result, at: Date.now(), changes } satisfies ControlResponse)}\n`,
      )
    })
  })
  server.listen(path)
}
