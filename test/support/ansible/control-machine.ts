import { randomBytes } from 'node:crypto'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { docker, type ExecResult, TEST_LABEL, tryDocker } from '../docker.ts'
import { SOCKET } from '../images.ts'
import type { Lab } from '../lab/lab.ts'
import { GATEWAY, labNames, SUBNET } from '../lab/names.ts'
import { runLocally } from '../lab/programs.ts'
import type { SshAccess } from '../lab/ssh.ts'
import { ansibleImage } from './images.ts'

const PROJECT = '/root/project'
/** Where the hosts reach it. */
export const CONTROL_MACHINE_ADDRESS = `${SUBNET}.2`
/** Only ends what would never end. */
const RUN_MS = 1_200_000

/**
 * The operator's desk: a machine with Ansible, ssh and Docker's client. It has a copy of `deploy`, and
 * this machine's engine with its images.
 */
export type ControlMachine = {
  container: string
  /** Runs a shell line in the project, as typed there. */
  run(line: string): Promise<ExecResult>
  write(path: string, text: string): Promise<void>
  close(): Promise<void>
}

/** `key` and `knownHosts` are in its home, where ssh finds them by itself. */
export const startControlMachine = async (
  network: string,
  { key, knownHosts }: Pick<SshAccess, 'key' | 'knownHosts'>,
): Promise<ControlMachine> => {
  const image = await ansibleImage('control-machine')
  const container = `sntest-desk-${randomBytes(3).toString('hex')}`
  const args = ['--name', container, '--label', `${TEST_LABEL}=desk`, '--init', '-w', PROJECT]
  const mounts = [...SOCKET, '-v', `${ROOT}/deploy:/deploy:ro`]
  await docker('run', '-d', ...args, '--network', network, ...mounts, image, 'sleep', '1d')
  const desk: ControlMachine = {
    container,
    run: (line) => tryDocker(['exec', container, 'sh', '-c', line], RUN_MS),
    write: async (path, text) => {
      await docker('exec', container, 'sh', '-c', 'printf %s "$1" >"$0"', path, text)
    },
    close: async () => {
      await docker('rm', '-fv', container)
    },
  }
  try {
    await desk.run('cp -R /deploy . && mkdir -m 700 /root/.ssh')
    await docker('cp', key, `${container}:/root/.ssh/id_ed25519`)
    await docker('cp', knownHosts, `${container}:/root/.ssh/known_hosts`)
    return desk
  } catch (error) {
    await desk.close()
    throw error
  }
}

/** A desk with a card in the lab's switch. */
export const openControlMachine = async (lab: Lab, access: SshAccess): Promise<ControlMachine> => {
  const desk = await startControlMachine('none', access)
  await plugIn(lab, desk.container).catch(async (error: unknown) => {
    await desk.close()
    throw error
  })
  return desk
}

/** The card goes with the container. */
const plugIn = async (lab: Lab, container: string): Promise<void> => {
  const pid = await docker('inspect', '-f', '{{.State.Pid}}', container)
  const ip = (args: string[], lines: string[]) =>
    runLocally(args[0] ?? '', [...args.slice(1), '-batch', '-'], { input: `${lines.join('\n')}\n` })
  await ip(
    ['ip', '-n', labNames(lab.id).netns],
    [`link add desk type veth peer name eth0 netns ${pid}`, 'link set desk master br0 up'],
  )
  await ip(
    ['nsenter', '--target', pid, '--net', 'ip'],
    [
      `addr add ${CONTROL_MACHINE_ADDRESS}/24 dev eth0`,
      'link set eth0 up',
      `route add default via ${GATEWAY}`,
    ],
  )
}

/** Bytes that the desk has sent to the hosts until now. */
export const bytesSent = async ({ container }: ControlMachine): Promise<number> =>
  Number(await docker('exec', container, 'cat', '/sys/class/net/eth0/statistics/tx_bytes'))
