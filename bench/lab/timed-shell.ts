// Runs command lines on a lab's host, directly or from a distant laptop, and times them there.
import { join } from 'node:path'
import { ensureCompose } from '../../scripts/setup/compose.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { installSshKey, openSsh } from '../../test/support/lab/ssh.ts'
import { realCompose } from '../../test/support/real-compose.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import { installCommand } from '../kit/installed-command.ts'
import type { ScenarioContext } from '../kit/scenario.ts'

export const ROUND_TRIP_MS = 50
const SLOW_PORT = 2222
const HOME = '/srv/home/root'

/** In ms. `cpu` has all threads of the command, and its child processes. */
export type Times = { wall: number; cpu: number }

export const openTimedShell = async (
  { cluster: { folder }, signal }: ScenarioContext,
  lab: Lab,
) => {
  const host = lab.host('h1')
  await ensureCompose(createSteps(), signal)
  // Node.js reads these certificates at each start, and few users have the variable.
  const setup = `unset NODE_EXTRA_CA_CERTS; export HOME=${HOME} PATH=/srv/bin:$PATH; TIMEFORMAT='%R %U %S'`
  await host.exec(['mkdir', '-p', '/srv/bin', HOME])
  await host.exec(['ln', '-sf', installCommand(folder), '/srv/bin/serfnode'])
  await host.exec(['ln', '-sf', await realCompose(), '/srv/bin/compose'])

  const time = async (cwd: string, line: string): Promise<Times> => {
    const script = `${setup}; cd ${cwd}; { time { ${line}; } >/dev/null 2>&3 </dev/null; } 3>&2 2>&1`
    const seconds = (await host.exec(['bash', '-c', script])).split(' ').map(Number)
    const [wall = Number.NaN, user = Number.NaN, system = Number.NaN] = seconds
    return { wall: wall * 1000, cpu: (user + system) * 1000 }
  }

  /** Lets the host log in to itself as `distant`. */
  const addSlowLogin = async (): Promise<void> => {
    await installSshKey(host, await openSsh(lab))
    const config = `Host distant\nHostName 127.0.0.1\nPort ${SLOW_PORT}\nHostKeyAlias ${host.address}\n`
    await host.write(`${HOME}/.ssh/config`, config)
    const link = await bundleProgram('slow-link/main.ts', join(folder, 'slow-link'))
    const relay = `setsid -f node ${link} ${SLOW_PORT} 22 ${ROUND_TRIP_MS} >/dev/null 2>&1 3>&-`
    await time('/', `${relay}; until ssh distant true; do sleep 0.2; done`)
  }
  return { host, time, addSlowLogin }
}

export type TimedShell = Awaited<ReturnType<typeof openTimedShell>>
