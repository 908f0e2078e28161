import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BASE_ENVIRONMENT, type Sandbox } from '../../../src/events/handlers/sandbox.ts'

/** A sandbox without its own uid. It kills what it started by process group. */
export const fakeSandbox = (): Sandbox & { [Symbol.dispose](): void } => {
  const dir = mkdtempSync(join(tmpdir(), 'sntest-sandbox-'))
  const started = new Set<number>()
  const killAll = (): void => {
    for (const pid of started) {
      try {
        process.kill(-pid, 'SIGKILL')
      } catch {
        // It has already exited.
      }
    }
    started.clear()
  }
  return {
    dir,
    start: ([file = '', ...args], { env, resident }) => {
      const child = spawn(file, args, {
        cwd: dir,
        env: { ...BASE_ENVIRONMENT, ...env },
        stdio: ['pipe', 'pipe', 'pipe', ...(resident ? (['pipe'] as const) : [])],
        detached: true,
      })
      if (child.pid !== undefined) started.add(child.pid)
      return child
    },
    kill: async () => killAll(),
    [Symbol.dispose]: () => {
      killAll()
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
