import { join } from 'node:path'
import { BASE, IMAGE } from '../../test/support/images.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { installSshKey, openSsh } from '../../test/support/lab/ssh.ts'
import { compareCommands } from '../kit/compare-commands.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { composeOn } from '../lab/compose-on.ts'
import { withLab } from '../lab/with-lab.ts'

const ROUND_TRIP_MS = 80
const SLOW_PORT = 2222
const HOME = '/srv/home/root'

/** The host logs in to itself as `distant`. */
const measure = async (context: ScenarioContext, lab: Lab) => {
  const { folder } = context.cluster
  const host = lab.host('h1')
  await installSshKey(host, await openSsh(lab))
  await host.write(
    `${HOME}/.ssh/config`,
    `Host distant\nHostName 127.0.0.1\nPort ${SLOW_PORT}\nHostKeyAlias ${host.address}\n`,
  )
  const link = await bundleProgram('slow-link/main.ts', join(folder, 'slow-link'))
  await host.exec([
    'sh',
    '-c',
    `setsid -f node ${link} ${SLOW_PORT} 22 ${ROUND_TRIP_MS} >/dev/null 2>&1`,
  ])

  const compose = await composeOn(context, host)
  await Promise.all([compose('serfnode', ['up', '-d']), compose('compose', ['up', '-d'])])
  return compareCommands(context, {
    name: '`up` with nothing to do, over ssh',
    measured: `the whole command with its logins, for three services, through a proxy that adds ${ROUND_TRIP_MS} ms to each round trip`,
    runs: 3,
    atMost: 1,
    run: (tool) => compose(tool, ['up', '-d'], [`HOME=${HOME}`, 'DOCKER_HOST=ssh://distant']),
  })
}

/** Times `up` on a distant engine, in turn with Docker Compose. */
export const ssh: Scenario = {
  name: 'ssh',
  title: 'a command over ssh',
  run: (context) => withLab(context, 1, (lab) => measure(context, lab), [IMAGE, BASE]),
}
