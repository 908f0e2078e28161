// What `host set` does for the settings of ingress before it sends them.

import { resolve } from 'node:path'
import type { HostClient } from '../../connect/api/host-client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { toWildcard } from '../../spec/ingress/route-url.ts'
import {
  findPemCertificates,
  listInvalidSettings,
  parseIngressSettings,
} from '../../spec/ingress/settings.ts'
import { isIngressSetting, MAX_SETTING_LENGTH } from '../../spec/settings/host-settings.ts'
import { readTextFile, tryReadText } from '../../spec/yaml/read-file.ts'
import type { PlacementView } from '../../views/placement-view.ts'

type Changes = Record<string, string>

/** Replaces the path of `acme_ca` by its certificates, and checks the syntax. Throws CommandError. */
export const loadIngressChanges = async (changes: Changes, cwd: string): Promise<Changes> => {
  const path = changes['acme_ca']
  const loaded = path ? { ...changes, acme_ca: await readAuthority(resolve(cwd, path)) } : changes
  const given = Object.entries(loaded).filter(([name, text]) => isIngressSetting(name) && text)
  const problems = listInvalidSettings(Object.fromEntries(given))
  if (problems.length > 0) throw new CommandError('usage', problems.join('\n'))
  return loaded
}

/** A private key in the same file stays on this machine. */
const readAuthority = async (path: string): Promise<string> => {
  const refuse = (message: string): CommandError =>
    new CommandError('usage', `acme_ca: ${message}`, {
      hint: "name a PEM file on this machine with the root certificate of the directory's server",
    })
  if (path.includes('-----BEGIN')) throw refuse('expected a path, not the content of a file')
  const { text, problem } = await tryReadText(path, readTextFile)
  if (problem !== undefined) throw refuse(`read ${path}: ${problem}`)
  const pem = findPemCertificates(text).join('\n')
  if (pem === '') throw refuse(`${path} has no certificate`)
  if (pem.length > MAX_SETTING_LENGTH)
    throw refuse(`the certificates of ${path} exceed ${MAX_SETTING_LENGTH / 1024} KiB`)
  return pem
}

/** Returns a warning for each name that matches nothing. */
export const checkNamesInSettings = (
  { trusted_proxies = '', default_certificate = '' }: Changes,
  { replicas, ingress }: Pick<PlacementView, 'replicas' | 'ingress'>,
): string[] => {
  const settings = parseIngressSettings({ trusted_proxies, default_certificate })
  const [name, services = []] = [settings.defaultCertificate, settings.trustedProxies?.services]
  const deployed = replicas.map(({ project, service }) => toServiceKey(project, service))
  const names = name ? [name, toWildcard(name)] : []
  const hasRoute = ingress?.urls.some((url) => url.certificate && names.includes(url.name))
  return [
    ...services
      .filter((key) => !deployed.includes(key))
      .map((key) => `trusted_proxies: no service ${key} runs; it is trusted once it does`),
    ...(name && !hasRoute
      ? [
          `default_certificate: no route with HTTPS has the name ${name}, so nothing changes until one does`,
        ]
      : []),
  ]
}

/** Throws CommandError `conflict` if a member has that address. */
export const checkFloatingAddress = async (
  client: HostClient,
  address: string | undefined,
): Promise<void> => {
  if (!address) return
  const [{ members }, { hosts }] = await Promise.all([client.get('/v1/members'), client.hosts()])
  const member = members.find(({ addr, status }) => addr === address && status !== 'left')
  if (!member) return
  const owner = hosts.find((host) => host.member === member.id) ?? member
  throw new CommandError('conflict', `floating_address: ${address} belongs to ${owner.name}`, {
    hint: 'choose an address of the same LAN that no machine has, and that DHCP does not hand out',
  })
}
