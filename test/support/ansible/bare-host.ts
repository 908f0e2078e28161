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

/** Boots a root folder with its own mounts and sshd, until this shell ends. In a chroot, `docker exec` would fail. */
const START = `
set -e
mount --bind "$1" "$1"
mount -t proc proc "$1/proc"
mount --rbind /sys "$1/sys"
mount --rbind /dev "$1/dev"
mount -t tmpfs tmpfs "$1/run"
mkdir -p "$1/run/sshd" "$1/run/lock"
# Without this line, Docker's init script mounts every unused controller of cgroup v1. Those hierarchies outlive
# the host, and from then on all other engines on this machine report no CPU time or memory of their containers.
echo 'cgroup /sys/fs/cgroup cgroup noauto 0 0' >>"$1/etc/fstab"
hostname bare
cp /etc/resolv.conf "$1/etc/resolv.conf"
cd "$1"
pivot_root . mnt
umount -l /mnt
/usr/sbin/sshd -D`

/** A Debian machine without Docker or Python, on a network from which it can reach Debian's archive. */
export type BareHost = {
  network: string
  address: string
  key: string
  knownHosts: string
  /** Runs a shell command on it, as root. */
  exec(line: string): Promise<string>
  /** Adds or removes its default route. */
  setInternetAccess(enabled: boolean): Promise<void>
  close(): Promise<void>
}

/** Without `existingNetwork` it gets a network of its own. */
export const openBareHost = async (existingNetwork?: string): Promise<BareHost> => {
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
    await docker('rm', '-fv', network).catch(() => undefined) // it may never have been created
    await docker('network', 'rm', network).catch(() => undefined)
    await rm(folder, { recursive: true, force: true })
  }
  try {
    const image = await ansibleImage('bare')
    if (!existingNetwork) await docker('network', 'create', ...LABEL, network)
    // This container only holds the network: the machine needs more privileges than a container has.
    await docker(
      'run',
      '-d',
      '--name',
      network,
      ...LABEL,
      '--network',
      existingNetwork ?? network,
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
    const namespaces = ['unshare', '--mount', '--pid', '--uts', '--fork', '--kill-child']
    // Dies with this process, however that ends.
    const dieWithParent = ['--pdeathsig', 'KILL', 'nsenter']
    machine = spawn(
      'setpriv',
      [...dieWithParent, net, ...namespaces, 'sh', '-c', START, 'sh', root],
      {
        stdio: 'ignore',
      },
    )
    await eventually(() => runLocally('nsenter', [net, 'bash', '-c', ': </dev/tcp/127.0.0.1/22']))
    return {
      network: existingNetwork ?? network,
      address,
      key,
      knownHosts,
      exec: (line) => {
        const options = ['-F', 'none', '-i', key, '-o', `UserKnownHostsFile=${knownHosts}`]
        return runLocally(join(SSH, 'usr/bin/ssh'), [...options, `root@${address}`, line])
      },
      setInternetAccess: async (enabled) => {
        const line = ['ip', 'route', enabled ? 'add' : 'del', 'default', 'via', gateway]
        await runLocally('nsenter', [net, ...line])
      },
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}
