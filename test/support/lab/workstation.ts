import { openBrowser } from '../browser.ts'
import { untilMatch } from '../eventually.ts'
import { spawnCommand } from './command.ts'
import type { LabHost } from './host.ts'
import type { Lab } from './lab.ts'
import { joinHosts, serving, untilSettled, up } from './shop.ts'
import { installSshKey, openSsh } from './ssh.ts'

/** A web tier, an API and a database whose data is on h2. */
export const threeTiers = (version: string) => ({
  services: {
    web: { ...serving(version), ports: ['8080:80'], scale: 2, depends_on: ['api'] },
    api: { ...serving('api'), depends_on: ['db'] },
    db: {
      ...serving('db'),
      volumes: ['data:/data'],
      deploy: { placement: { constraints: ['node.hostname == h2'] } },
    },
  },
  volumes: { data: {} },
})

/** Runs `threeTiers` on all hosts but the last, which is a user's workstation with a browser and ssh to h1. */
export const openWorkstation = async (lab: Lab) => {
  const [h1, host] = [lab.host('h1'), lab.hosts.at(-1) as LabHost]
  await installSshKey(host, await openSsh(lab))
  await up(h1, { services: { api: serving('api') } })
  await joinHosts(h1, lab.hosts.slice(1, -1))
  await up(h1, threeTiers('one'))
  await untilSettled(h1, lab.hosts.length - 1)
  const browser = await openBrowser(await host.pid())

  /** Runs `serfnode open` until the lab closes. */
  const open = async (...flags: string[]): Promise<() => Promise<string>> => {
    const argv = ['--host', `ssh://root@${h1.address}`, 'open', '--no-browser', ...flags]
    return readInvitations(
      await spawnCommand(host, argv, { HOME: '/srv/home/root', TMPDIR: '/srv' }),
    )
  }
  return { host, browser, open }
}

/** For a running `serfnode open`. Returns a function that presses Enter and reads the new URL. */
export const readInvitations = async ({
  stdin,
  stdout,
  stderr,
}: Awaited<ReturnType<typeof spawnCommand>>): Promise<() => Promise<string>> => {
  let output = ''
  for (const stream of [stdout, stderr])
    stream.on('data', (text) => {
      output += text
    })
  stderr.pipe(process.stderr)
  const nextUrl = () =>
    untilMatch(() => output, /^http\S+\n/m).then((text) => /^http\S+/m.exec(text)![0])
  await nextUrl()
  return () => {
    output = ''
    stdin.write('\n')
    return nextUrl()
  }
}
