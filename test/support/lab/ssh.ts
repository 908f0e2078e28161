import { chmod, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ensureSsh, SSH } from '../../../scripts/setup/ssh.ts'
import { eventually } from '../eventually.ts'
import type { LabHost } from './host.ts'
import type { Lab } from './lab.ts'
import { labNames } from './names.ts'
import { runLocally } from './programs.ts'

/** Somebody who may log in on the hosts, besides root; by the key too. */
export type Account = { name: string; password: string }

/** How to log in on the hosts of a lab; nothing of it is good anywhere else. */
export type SshAccess = {
  /** The folder of these files, and of `authorized_keys`. */
  folder: string
  /** A private key of which every account of every host has the public one. */
  key: string
  /** The public keys of the hosts, by address. */
  knownHosts: string
}

const KEYGEN = join(SSH, 'usr/bin/ssh-keygen')
const FETCH_MS = 300_000
/** Libraries of the unpacked sshd that this machine may lack. */
const LIBRARIES = `LD_LIBRARY_PATH=$(dirname "$(find ${SSH}/usr/lib ${SSH}/lib -name 'libwrap.so*' | head -1)")`

/**
 * Accounts of the host alone, with homes below /srv: what logs in there must neither see nor change
 * those of this machine.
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

const configOf = (hostKey: string): string => `
HostKey ${hostKey}
AuthorizedKeysFile /run/authorized_keys
PidFile /run/sshd.pid
PermitRootLogin yes
UsePAM no
Subsystem sftp internal-sftp
`

const makeKey = async (file: string): Promise<void> => {
  await runLocally(KEYGEN, ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', file])
}

/** Lets people log in on a host. After the host was off it is to be called again. */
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

/** Makes throw-away keys for a lab, and lets root and `accounts` log in on all its hosts. */
export const openSsh = async (lab: Lab, accounts: readonly Account[] = []): Promise<SshAccess> => {
  await ensureSsh(() => {}, AbortSignal.timeout(FETCH_MS))
  const folder = join(labNames(lab.id).folder, 'ssh')
  await mkdir(folder, { mode: 0o755 })
  const access = { folder, key: join(folder, 'key'), knownHosts: join(folder, 'known_hosts') }
  await makeKey(access.key)
  const known: string[] = []
  for (const { name, address } of lab.hosts) {
    const hostKey = join(folder, `${name}.key`)
    await makeKey(hostKey)
    await writeFile(join(folder, `${name}.conf`), configOf(hostKey))
    known.push(`${address} ${await runLocally('cat', [`${hostKey}.pub`])}`)
  }
  await writeFile(access.knownHosts, known.join(''))
  await chmod(access.knownHosts, 0o644)
  await Promise.all(lab.hosts.map((host) => startSshd(host, access, accounts)))
  return access
}
