import { chmod, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ensureSsh, SSH } from '../../../scripts/setup/ssh.ts'
import { eventually } from '../eventually.ts'
import type { LabHost } from './host.ts'
import type { Lab } from './lab.ts'
import { labNames } from './names.ts'
import { runLocally } from './programs.ts'

/** An account besides root. It can log in with the key too. */
type Account = { name: string; password: string }

/** The credentials for the hosts of one lab. They are valid nowhere else. */
export type SshAccess = {
  /** The folder of these files, and of `authorized_keys`. */
  folder: string
  /** A private key that every account on every host accepts. */
  key: string
  /** The public keys of the hosts, by address. */
  knownHosts: string
}

const KEYGEN = join(SSH, 'usr/bin/ssh-keygen')
const FETCH_TIMEOUT_MS = 300_000
/** Libraries of the unpacked sshd that this machine may lack. */
const LIBRARIES = `LD_LIBRARY_PATH=$(dirname "$(find ${SSH}/usr/lib ${SSH}/lib -name 'libwrap.so*' | head -1)")`

/**
 * Gives the host its own accounts, with homes under /srv: a login there must neither see nor change the
 * accounts of this machine.
 */
const ACCOUNTS = `
if mountpoint -q /etc/passwd; then exit; fi
cp /etc/passwd /etc/shadow /etc/group /run
home() { mkdir -p /srv/home/$1; chown $2:$2 /srv/home/$1; chmod 700 /srv/home/$1; }
home root 0
sed -i 's,^root:.*,root:x:0:0:root:/srv/home/root:/bin/bash,' /run/passwd
grep -q ^sshd: /run/passwd || echo 'sshd:x:60999:65534::/run/sshd:/usr/sbin/nologin' >>/run/passwd
uid=61000
while read -r name hash; do
  home "$name" $uid
  echo "$name:x:$uid:$uid::/srv/home/$name:/bin/bash" >>/run/passwd
  echo "$name:$hash:19000:0:99999:7:::" >>/run/shadow
  echo "$name:x:$uid:" >>/run/group
  uid=$((uid + 1))
done
for file in passwd shadow group; do mount --bind /run/$file /etc/$file; done`

const sshdConfig = (hostKey: string): string => `
HostKey ${hostKey}
AuthorizedKeysFile /run/authorized_keys
PidFile /run/sshd.pid
PermitRootLogin yes
UsePAM no
Subsystem sftp internal-sftp
`

const generateKey = async (file: string): Promise<void> => {
  await runLocally(KEYGEN, ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', file])
}

/** Starts sshd on a host. Call it again after the host has rebooted. */
export const startSshd = async (
  host: LabHost,
  access: SshAccess,
  accounts: readonly Account[] = [],
): Promise<void> => {
  const hashes = accounts.map(async ({ name, password }) => {
    const hash = await runLocally('openssl', ['passwd', '-6', '-stdin'], { input: password })
    return `${name} ${hash.trim()}\n`
  })
  const lines = await Promise.all(hashes)
  await host.exec(['sh', '-ec', ACCOUNTS], { input: lines.join('') })
  const config = join(access.folder, `${host.name}.conf`)
  const script = `mkdir -p /run/sshd; cp ${access.key}.pub /run/authorized_keys; ${LIBRARIES} exec ${SSH}/usr/sbin/sshd -f ${config} -E /run/sshd.log`
  await host.exec(['sh', '-ec', script])
  await eventually(() => host.exec(['cat', '/run/sshd.pid']), { every: 20 })
}

/** Generates throwaway keys for a lab, and lets root and `accounts` log in on all its hosts. */
export const openSsh = async (lab: Lab, accounts: readonly Account[] = []): Promise<SshAccess> => {
  await ensureSsh(() => {}, AbortSignal.timeout(FETCH_TIMEOUT_MS))
  const folder = join(labNames(lab.id).folder, 'ssh')
  await mkdir(folder, { mode: 0o755 })
  const access = { folder, key: join(folder, 'key'), knownHosts: join(folder, 'known_hosts') }
  await generateKey(access.key)
  const known: string[] = []
  for (const { name, address } of lab.hosts) {
    const hostKey = join(folder, `${name}.key`)
    await generateKey(hostKey)
    await writeFile(join(folder, `${name}.conf`), sshdConfig(hostKey))
    known.push(`${address} ${await runLocally('cat', [`${hostKey}.pub`])}`)
  }
  await writeFile(access.knownHosts, known.join(''))
  await chmod(access.knownHosts, 0o644)
  await Promise.all(lab.hosts.map((host) => startSshd(host, access, accounts)))
  return access
}

/** Lets root on `host` log in to the other hosts, when its HOME is /srv/home/root. */
export const installSshKey = async (
  host: LabHost,
  { key, knownHosts }: SshAccess,
): Promise<void> => {
  const ssh = '/srv/home/root/.ssh'
  const script = `mkdir -m 700 ${ssh}; cp ${key} ${ssh}/id_ed25519; cp ${knownHosts} ${ssh}`
  await host.exec(['sh', '-ec', script])
}
