import { randomBytes } from 'node:crypto'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { docker, type ExecResult, TEST_LABEL, tryDocker } from '../docker.ts'
import { SOCKET } from '../images.ts'
import type { Lab } from '../lab/lab.ts'
import { GATEWAY, labNames, SUBNET } from '../lab/names.ts'
import { ipOnSwitch } from '../lab/network.ts'
import { runLocally } from '../lab/programs.ts'
import type { SshAccess } from '../lab/ssh.ts'
import { ansibleImage } from './images.ts'

const PROJECT = '/root/project'
/** Its address in the lab's network. */
export const CONTROL_MACHINE_ADDRESS = `${SUBNET}.2`
/** Only meant to end a command that hangs. */
const RUN_TIMEOUT_MS = 1_200_000

/**
 * The operator's machine, with Ansible, ssh and the docker command. It has a copy of `deploy/` and uses
 * this machine's engine with its images.
 */
export type ControlMachine = {
  container: string
  /** Runs a shell command in the project folder. */
  run(line: string): Promise<ExecResult>
  write(path: string, text: string): Promise<void>
  close(): Promise<void>
}

/** `key` and `knownHosts` are copied to ~/.ssh, where ssh finds them by default. */
export const startControlMachine = async (
  network: string,
  { key, knownHosts }: Pick<SshAccess, 'key' | 'knownHosts'>,
): Promise<ControlMachine> => {
  const image = await ansibleImage('control-machine')
  const container = `sntest-control-${randomBytes(3).toString('hex')}`
  const args = [
    '--name',
    container,
    '--label',
    `${TEST_LABEL}=control-machine`,
    '--init',
    '-w',
    PROJECT,
  ]
  const mounts = [...SOCKET, '-v', `${ROOT}/deploy:/deploy:ro`]
  await docker('run', '-d', ...args, '--network', network, ...mounts, image, 'sleep', '1d')
  const machine: ControlMachine = {
    container,
    run: (line) => tryDocker(['exec', container, 'sh', '-c', line], RUN_TIMEOUT_MS),
    write: async (path, text) => {
      await docker('exec', container, 'sh', '-c', 'printf %s "$1" >"$0"', path, text)
    },
    close: async () => {
      await docker('rm', '-fv', container)
    },
  }
  try {
    await machine.run('cp -R /deploy . && mkdir -m 700 /root/.ssh')
    await docker('cp', key, `${container}:/root/.ssh/id_ed25519`)
    await docker('cp', knownHosts, `${container}:/root/.ssh/known_hosts`)
    return machine
  } catch (error) {
    await machine.close()
    throw error
  }
}

/** Starts a control machine that is connected to the lab's switch. */
export const openControlMachine = async (lab: Lab, access: SshAccess): Promise<ControlMachine> => {
  const machine = await startControlMachine('none', access)
  await plugIn(lab, machine.container).catch(async (error: unknown) => {
    await machine.close()
    throw error
  })
  return machine
}

/** The interface is removed with the container. */
const plugIn = async (lab: Lab, container: string): Promise<void> => {
  const pid = await docker('inspect', '-f', '{{.State.Pid}}', container)
  await ipOnSwitch(labNames(lab.id).switchFolder, [
    `link add control type veth peer name eth0 netns ${pid}`,
    'link set control master br0 up',
  ])
  const lines = [
    `addr add ${CONTROL_MACHINE_ADDRESS}/24 dev eth0`,
    'link set eth0 up',
    `route add default via ${GATEWAY}`,
  ]
  await runLocally('nsenter', ['--target', pid, '--net', 'ip', '-batch', '-'], {
    input: `${lines.join('\n')}\n`,
  })
}

/** The bytes that the control machine has sent to the hosts so far. */
export const bytesSent = async ({ container }: ControlMachine): Promise<number> =>
  Number(await docker('exec', container, 'cat', '/sys/class/net/eth0/statistics/tx_bytes'))
