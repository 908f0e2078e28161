// What runs in lego's container. It needs `/lego` of version 4, and a shell with BusyBox's commands.

import type { KeyObject } from 'node:crypto'
import { embedScript, withVariables } from '../../lib/embed-script.ts'
import { shellQuote } from '../../lib/strings.ts'
import { toPem } from '../../lib/x509.ts'
import type { AcmeDns } from '../../spec/ingress/acme-dns.ts'

export type LegoOrder = {
  dns: AcmeDns
  /** The URL of the ACME directory, and the PEM of the authority that has signed its server. */
  directory: string
  ca?: string | undefined
  accountKey: KeyObject
  /** In DER. */
  csr: Buffer
}

export const LEGO_COMMAND = ['sh', '-c', embedScript('./run-input.sh', import.meta.url)]

/** lego names an account's folder after `--email`, which it sends only to register one. */
const ACCOUNT = 'serfnode'
/** The agent's own deadline comes first, unless the agent is frozen. */
const GRACE_S = 10

/** The secrets travel in the input, since the engine shows a container's command and variables. */
export const toLegoInput = (order: LegoOrder, timeoutMs: number): string => {
  const { dns, ca, accountKey, csr } = order
  const directory = new URL(order.directory)
  const variables = { HOME: '/tmp', ...dns.environment, LEGO_CA_CERTIFICATES: ca ? 'ca.pem' : '' }
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value}`)
  const flags = [`--server=${directory.href}`, `--email=${ACCOUNT}`, `--dns=${dns.provider}`]
  for (const resolver of dns.resolvers ?? []) flags.push(`--dns.resolvers=${resolver}`)
  const script = withVariables(embedScript('./lego.sh', import.meta.url), {
    ACCOUNT_FOLDER: `accounts/${directory.host.replaceAll(':', '_')}/${ACCOUNT}`,
    ACCOUNT_KEY: String(accountKey.export({ format: 'pem', type: 'sec1' })),
    REQUEST: toPem('CERTIFICATE REQUEST', csr),
    CA: ca ?? '',
    TIMEOUT_S: Math.ceil(timeoutMs / 1000) + GRACE_S,
  })
  const words = [...assignments, '--', ...flags].map(shellQuote).join(' ')
  return `${Buffer.from(`set -- ${words}\n${script}`).toString('base64')}\n`
}
