import { spawn } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { renderANSI } from 'uqr'
import { serveDashboard } from '../../../dashboard/server/serve-dashboard.ts'
import { resolveEngine } from '../../../drivers/docker/endpoint/resolve.ts'
import { untilAborted } from '../../../lib/time.ts'
import { CliError } from '../../cli-error.ts'
import { defineCommand, nodeOption, option } from '../../command.ts'
import { openLinks } from '../../dashboard/links.ts'
import { parseListenAddress } from '../../dashboard/listen-address.ts'
import { defaultSocketPath } from '../../engine/choice.ts'
import { findNodes, selectRunningNode } from '../../engine/nodes.ts'
import { findInstalledFile } from '../../installed-files.ts'
import { printable } from '../../output/printable.ts'

type Options = { node?: string; control?: boolean; listen?: string; browser: boolean }

export const open = defineCommand<Options>({
  summary: 'show the cluster in the browser',
  description:
    'It prints an address that works once and for a minute, and serves the page until Ctrl-C. Enter prints another address. If the node that supplies the data dies, the page switches to another node.',
  arguments: [],
  options: [
    option('--control', 'let the page restart, scale, drain and roll back; else it may only read'),
    option(
      '--listen <address>',
      'PORT, IP or IP:PORT of this machine; default: a free port of 127.0.0.1',
    ),
    option('--no-browser', 'only print the address'),
    nodeOption(),
  ],
  examples: [
    ['serfnode open', 'the cluster of this machine'],
    ['serfnode --host ssh://root@10.0.0.5 open --control', 'from a laptop'],
    ['serfnode open --listen 192.168.1.20', 'for a phone: encrypted, with a QR code'],
  ],
  place: 'anywhere',
  run: async ({ node, control = false, listen, browser }, context) => {
    const { out, err, env, signal } = context
    const { place, certificate } = parseListenAddress(listen)
    if (context.inNode && !certificate) {
      throw new CliError('usage', 'no browser can reach the inside of a node', {
        hint: 'on the host: eval "$(docker run --rm serfnode /alias)"; serfnode open',
      })
    }
    const folder = findInstalledFile('dist/page')
    if (!folder)
      throw new CliError('failed', 'the files of the page are missing', {
        hint: 'in the checkout: npm ci',
      })
    const docker = await context.docker()
    const { address } = await resolveEngine(context.engine, env, () => defaultSocketPath(env))
    const first = selectRunningNode(await findNodes(docker), node)
    const links = await openLinks(docker, first, address.type === 'unix' ? undefined : address.host)
    const onDeed = (text: string): void =>
      err.line(printable(`${new Date().toISOString().slice(0, 19)}Z  ${text}`))
    const page = await serveDashboard({
      links,
      folder,
      place,
      certificate,
      mayControl: control,
      onDeed,
      signal,
    }).catch((cause: unknown) => {
      throw new CliError('failed', 'serve the page', {
        cause,
        hint: 'give --listen a free port, and an address that this machine has',
      })
    })
    const invite = (): string => {
      const url = page.invite()
      if (certificate && err.colours) err.line(renderANSI(url, { border: 2 }))
      out.line(url)
      return url
    }
    const url = invite()
    err.line(
      'This address works once, for a minute. Enter prints another one; Ctrl-C stops serving the page.',
    )
    if (certificate) {
      err.line('The browser will ask about the certificate. Its SHA-256 fingerprint must be')
      err.line(new X509Certificate(certificate).fingerprint256)
    } else if (browser) startBrowser(url, env)
    const inviteMore = async (): Promise<void> => {
      for await (const _ of context.stdin) invite()
    }
    // Without a terminal, as under nohup, there is nobody to press Enter.
    inviteMore().catch(() => {})
    await untilAborted(signal)
    return 0
  },
})

/** Opens an address in the user's browser, if there is one; it is printed anyway. */
export const startBrowser = (url: string, env: NodeJS.ProcessEnv): void => {
  const hasScreen = env['DISPLAY'] || env['WAYLAND_DISPLAY']
  const program =
    env['BROWSER'] || (process.platform === 'darwin' ? 'open' : hasScreen && 'xdg-open')
  if (!program) return
  spawn(program, [url], { env, stdio: 'ignore', detached: true })
    .on('error', () => {})
    .unref()
}
