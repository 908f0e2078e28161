// What runs in lego's container. It needs `/lego` of version 4, and a shell with BusyBox's commands.
import type { KeyObject } from 'node:crypto'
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

/** Runs the script that the first line of its input encodes. */
export const LEGO_COMMAND = ['sh', '-c', 'read -r line && eval "$(echo "$line" | base64 -d)"']

/** lego names an account's folder after `--email`, which it sends only to register one. */
const ACCOUNT = 'serfnode'
/** The agent's own deadline comes first, unless the agent is frozen. */
const GRACE_S = 10

/** The script prints the chain, or else lego's log. It kills lego when its input ends or its time is up. */
export const toLegoInput = (order: LegoOrder, timeoutMs: number): string => {
  const { dns, ca, accountKey, csr } = order
  const directory = new URL(order.directory)
  const account = `accounts/${directory.host.replaceAll(':', '_')}/${ACCOUNT}`
  const files = {
    [`${account}/keys/${ACCOUNT}.key`]: String(accountKey.export({ format: 'pem', type: 'sec1' })),
    // Without a registration in it, lego looks the account up by its key.
    [`${account}/account.json`]: '{}',
    'request.pem': toPem('CERTIFICATE REQUEST', csr),
    'ca.pem': ca ?? '',
  }
  const variables = { HOME: '/tmp', ...dns.environment, LEGO_CA_CERTIFICATES: ca ? 'ca.pem' : '' }
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value}`)
  const flags = [`--server=${directory.href}`, `--email=${ACCOUNT}`, `--dns=${dns.provider}`]
  for (const resolver of dns.resolvers ?? []) flags.push(`--dns.resolvers=${resolver}`)
  const script = [
    'set -e; umask 077; cd /tmp; exec 3<&0',
    `mkdir -p ${shellQuote(`${account}/keys`)}`,
    ...Object.entries(files).map(
      ([path, content]) => `printf %s ${shellQuote(content)} >${shellQuote(path)}`,
    ),
    // Not `env`: every user of the host can read the arguments of a process.
    `(export ${assignments.map(shellQuote).join(' ')}`,
    `exec /lego ${flags.map(shellQuote).join(' ')} --path=/tmp --csr=request.pem --filename=chain run) >log 2>&1 &`,
    'lego=$!',
    '(cat <&3; kill -9 $lego) &',
    `(sleep ${Math.ceil(timeoutMs / 1000) + GRACE_S}; kill -9 $lego) &`,
    'if wait $lego; then cat certificates/chain.crt; else echo "lego exited with code $?"; cat log; fi',
  ]
  return `${Buffer.from(script.join('\n')).toString('base64')}\n`
}
