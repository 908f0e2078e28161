import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ensureSsh, SSH } from '../../../scripts/setup/ssh.ts'
import { docker, TEST_LABEL } from '../docker.ts'
import { eventually } from '../eventually.ts'
import { runLocally } from '../lab/programs.ts'
import { ansibleImage } from './images.ts'

const LABEL = ['--label', `${TEST_LABEL}=bare`]

/** All of a machine of its own but the kernel; ends with the shell that starts it. */
const START = `
set -e
mount --bind "$1" "$1"
mount -t proc proc "$1/proc"
mount --rbind /sys "$1/sys"
mount --rbind /dev "$1/dev"
mount -t tmpfs tmpfs "$1/run"
mkdir -p "$1/run/sshd" "$1/run/lock"
hostname bare
cp /etc/resolv.conf "$1/etc/resolv.conf"
chroot "$1" /usr/sbin/sshd -D`

/** A Debian without Docker and without Python, in a network from which it reaches Debian's archive. */
export type BareHost = {
  network: string
  address: string
  key: string
  knownHosts: string
  /** Runs a shell line there, as root. */
  exec(line: string): Promise<string>
  /** Cuts it off from all but its own network, and gives it its way out back. */
  setInternetAccess(isThere: boolean): Promise<void>
  close(): Promise<void>
}

export const openBareHost = async (): Promise<BareHost> => {
  await ensureSsh(() => {}, AbortSignal.timeout(300_000))
  const folder = await mkdtemp(join(tmpdir(), 'sntest-bare-'))
  const root = join(folder, 'root')
  const network = folder.slice(folder.indexOf('sntest-')).toLowerCase()
  let machine: ChildProcess | undefined
  const close = async () => {
    if (machine?.exitCode === null) {
      machine.kill('SIGKILL')
      await new Promise((resolve) => machine?.once('close', resolve))
    }
    await docker('rm', '-fv', network).catch(() => undefined) // it was never made
    await docker('network', 'rm', network).catch(() => undefined)
    await rm(folder, { recursive: true, force: true })
  }
  try {
    const image = await ansibleImage('bare')
    await docker('network', 'create', ...LABEL, network)
    // Holds the network; the machine itself needs more rights than a container gets.
    await docker(
      'run',
      '-d',
      '--name',
      network,
      ...LABEL,
      '--network',
      network,
      image,
      'sleep',
      '1d',
    )
    await runLocally('sh', [
      '-ec',
      'mkdir "$2"; docker export "$1" | tar -x -C "$2"',
      'sh',
      network,
      root,
    ])
    const [key, hostKey] = [join(folder, 'key'), join(root, 'etc/ssh/ssh_host_ed25519_key')]
    for (const file of [key, hostKey]) {
      await runLocally(join(SSH, 'usr/bin/ssh-keygen'), [
        '-q',
        '-t',
        'ed25519',
        '-N',
        '',
        '-f',
        file,
      ])
    }
    await runLocally('install', [
      '-D',
      '-m',
      '600',
      `${key}.pub`,
      join(root, 'root/.ssh/authorized_keys'),
    ])
    const inspect = (format: string) => docker('inspect', '-f', format, network)
    const address = await inspect('{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}')
    const gateway = await inspect('{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}')
    const knownHosts = join(folder, 'known_hosts')
    await writeFile(knownHosts, `${address} ${await readFile(`${hostKey}.pub`, 'utf8')}`)

    const net = `--net=/proc/${await inspect('{{.State.Pid}}')}/ns/net`
    const own = ['unshare', '--mount', '--pid', '--uts', '--fork', '--kill-child']
    // Ends with this process, however that ends.
    const bound = ['--pdeathsig', 'KILL', 'nsenter']
    machine = spawn('setpriv', [...bound, net, ...own, 'sh', '-c', START, 'sh', root], {
      stdio: 'ignore',
    })
    await eventually(() => runLocally('nsenter', [net, 'bash', '-c', ': </dev/tcp/127.0.0.1/22']))
    return {
      network,
      address,
      key,
      knownHosts,
      exec: (line) => {
        const options = ['-F', 'none', '-i', key, '-o', `UserKnownHostsFile=${knownHosts}`]
        return runLocally(join(SSH, 'usr/bin/ssh'), [...options, `root@${address}`, line])
      },
      setInternetAccess: async (isThere) => {
        const line = ['ip', 'route', isThere ? 'add' : 'del', 'default', 'via', gateway]
        await runLocally('nsenter', [net, ...line])
      },
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}
