import { spawn } from 'node:child_process'
import { generateKeyPairSync, randomBytes, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { renderANSI } from 'uqr'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { resolveEngineAddress } from '../../../connect/engine/connect.ts'
import { findHostNode } from '../../../connect/nodes/find-host.ts'
import { findNodes, selectRunningNode } from '../../../connect/nodes/nodes.ts'
import { refuseOldNode } from '../../../connect/nodes/refuse-old-hosts.ts'
import { openLinks } from '../../../dashboard/links.ts'
import { type DashboardOptions, serveDashboard } from '../../../dashboard/server/serve-dashboard.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { isLoopback, splitHostPort } from '../../../lib/net.ts'
import { untilAborted } from '../../../lib/time.ts'
import { createSelfSignedPem } from '../../../lib/x509.ts'
import { toRiskPrefixes } from '../../../operations/hosts/report-risks.ts'
import { findInstalledFile } from '../../../operations/installed-files.ts'
import { defineCommand, nodeOption, option } from '../../command.ts'

type OpenCommandOptions = { node?: string; control?: boolean; listen?: string; browser: boolean }

export const open = defineCommand<OpenCommandOptions>({
  summary: 'open the dashboard in a browser',
  description:
    'Prints a one-time URL that is valid for a minute, and serves the dashboard until Ctrl-C. Press Enter for another URL. If the node that supplies the data dies, the dashboard switches to another node.',
  arguments: [],
  options: [
    option('--control', 'allow restart, scale, drain and rollback; default: read-only'),
    option(
      '--listen <address>',
      'PORT, IP or IP:PORT of this machine; default: a free port of 127.0.0.1',
    ),
    option('--no-browser', 'only print the URL'),
    nodeOption(),
  ],
  examples: [
    ['serfnode open', 'the cluster of this machine'],
    ['serfnode --host ssh://root@10.0.0.5 open --control', 'from a laptop'],
    ['serfnode open --listen 192.168.1.20', 'for a phone: encrypted, with a QR code'],
  ],
  runsIn: 'anywhere',
  run: async ({ node, control = false, listen, browser }, context) => {
    const { out, err, env, signal } = context
    const { listenAddress, certificate } = parseListenAddress(listen)
    if (context.inNode && !certificate) {
      throw new CommandError(
        'usage',
        'a browser cannot connect to the loopback address inside a node',
        {
          hint: 'on the host: eval "$(docker run --rm serfnode /alias)"; serfnode open',
        },
      )
    }
    const assetDir = findInstalledFile('dist/page')
    if (!assetDir)
      throw new CommandError('failed', 'the dashboard files are missing', {
        hint: 'in the checkout: npm ci',
      })
    const docker = await context.docker()
    refuseOldNode(await findHostNode(docker))
    const address = await resolveEngineAddress(context)
    const entryNode = selectRunningNode(await findNodes(docker, [node]), node)
    const links = await openLinks(
      context,
      entryNode,
      address.type === 'unix' ? undefined : address.host,
    )
    const onAction = (text: string): void =>
      err.line(`${new Date().toISOString().slice(0, 19)}Z  ${text}`)
    const dashboard = await serveDashboard({
      links,
      assetDir,
      listenAddress,
      certificate,
      mayControl: control,
      commandPrefix: commandPrefix(context),
      prefixAfterLoss: toRiskPrefixes(context).afterLoss,
      onAction,
      signal,
    }).catch((cause: unknown) => {
      throw new CommandError('failed', 'serve the dashboard', {
        cause,
        hint: 'give --listen a free port, and an address that this machine has',
      })
    })
    const invite = (): string => {
      const url = dashboard.invite()
      if (certificate && err.colours) err.print(renderANSI(url, { border: 2 }))
      out.line(url)
      return url
    }
    const url = invite()
    err.line(
      'This URL works once, within a minute. Press Enter for another one, or Ctrl-C to stop the dashboard.',
    )
    if (certificate) {
      err.line('The browser will ask about the certificate. Its SHA-256 fingerprint must be')
      err.line(new X509Certificate(certificate).fingerprint256)
    } else if (browser) startBrowser(url, env)
    const inviteOnEnter = async (): Promise<void> => {
      for await (const _ of context.stdin) invite()
    }
    // Without a terminal, as under nohup, stdin may not be readable.
    inviteOnEnter().catch(() => {})
    await untilAborted(signal)
    return 0
  },
})

/**
 * Opens the URL in the user's browser, if there is one. A failure is ignored: the URL is printed
 * too.
 */
const startBrowser = (url: string, env: NodeJS.ProcessEnv): void => {
  const hasDisplay = env['DISPLAY'] || env['WAYLAND_DISPLAY']
  const program =
    env['BROWSER'] || (process.platform === 'darwin' ? 'open' : hasDisplay && 'xdg-open')
  if (!program) return
  spawn(program, [url], { env, stdio: 'ignore', detached: true })
    .on('error', () => {})
    .unref()
}

/** Parses `--listen`. Any address other than loopback gets a self-signed certificate. */
export const parseListenAddress = (
  listen = '0',
): Pick<DashboardOptions, 'listenAddress' | 'certificate'> => {
  const address = /^\d+$/.test(listen)
    ? `127.0.0.1:${listen}`
    : listen.replace(/^localhost\b/, '127.0.0.1')
  const listenAddress = isIP(address) ? { host: address, port: 0 } : splitHostPort(address)
  if (
    !isIP(listenAddress.host) ||
    /^[0.:]+$/.test(listenAddress.host) ||
    !(listenAddress.port <= 65_535)
  ) {
    throw new CommandError(
      'usage',
      `--listen ${listen}: expected a port, one IP address of this machine, or both`,
      {
        hint: 'for example: --listen 192.168.1.20:7443',
      },
    )
  }
  if (isLoopback(listenAddress.host)) return { listenAddress }
  // Browsers do not accept Ed25519, and some reject a serial number they have seen with another
  // key.
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  return {
    listenAddress,
    certificate: createSelfSignedPem(privateKey, 'serfnode', Buffer.from([1, ...randomBytes(15)])),
  }
}
