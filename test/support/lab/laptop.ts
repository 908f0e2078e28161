// A host of the lab as a user's laptop: it has Node.js, npm, ssh and git, and neither an engine nor `docker`.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { terminalOnHost } from './command.ts'
import { quitEngine } from './engine-faults.ts'
import type { LabHost } from './host.ts'
import { installSshKey, type SshAccess } from './ssh.ts'

export const PACKAGE_FILE = '/srv/serfnode.tgz'
const { files } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))

/** `npm pack` would build the bundles again, while other tests use them. */
const PREPARE = `rm -f /run/docker.sock; mkdir -p /srv/bin /srv/shop
for program in node npm ssh ssh-keygen git sh cp sed curl; do ln -s "$(command -v $program)" /srv/bin; done
cd "$0"; tar -czf ${PACKAGE_FILE} --ignore-failed-read --transform 's,^,package/,S' package.json LICENSE ${files.join(' ')}`

const ENV = [
  'HOME=/srv/home/root',
  'PATH=/srv/bin',
  'TMPDIR=/srv',
  'TERM=xterm',
  'LANG=C.UTF-8',
  'npm_config_prefix=/srv',
]
const inProject = (line: string): string[] => [
  'env',
  '-i',
  '-C',
  '/srv/shop',
  ...ENV,
  'sh',
  '-ec',
  line,
]

/** Command lines run in /srv/shop. */
export const openLaptop = async (host: LabHost, ssh: SshAccess) => {
  await quitEngine(host)
  await installSshKey(host, ssh)
  await host.exec(['sh', '-ec', PREPARE, ROOT])
  return {
    host,
    /** Asserts the exit code, and returns standard error followed by standard output. */
    shell: async (line: string, expectedCode = 0): Promise<string> => {
      const { code, stdout, stderr } = await host.tryExec(inProject(line), { timeoutMs: 900_000 })
      assert.equal(code, expectedCode, `${line}: ${stderr}${stdout}`)
      return stderr + stdout
    },
    terminal: (line: string) => terminalOnHost(host, inProject(`exec ${line}`)),
  }
}

export type Laptop = Awaited<ReturnType<typeof openLaptop>>
