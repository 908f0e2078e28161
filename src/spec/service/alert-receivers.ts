import { isIP } from 'node:net'
import { stableHash } from '../../lib/hash.ts'
import { INGRESS_PROJECT } from '../ingress/system-project.ts'
import type { AlertFormat, AlertSettings } from './policies.ts'

/** A URL that gets alerts or heartbeats. Projects that name the same one share it. */
export type AlertReceiver = {
  id: string
  format: AlertFormat | 'heartbeat'
  url: string
  /** Safe to show. */
  name: string
  projects: readonly string[]
  /** `heartbeat_interval` or `resolve_after`: the shortest of its projects. */
  periodMs: number
}

/** The problems of hosts and their proxies go to the receivers of all projects. */
export const hearsOf = (
  { projects }: Pick<AlertReceiver, 'projects'>,
  { project }: { project?: string | undefined },
): boolean => !project || project === INGRESS_PROJECT || projects.includes(project)

export const listReceivers = (
  settings: readonly [project: string, AlertSettings][],
): AlertReceiver[] => {
  const receivers = new Map<string, AlertReceiver>()
  for (const [
    project,
    { destinations, heartbeats, resolve_after, heartbeat_interval },
  ] of settings) {
    const monitors = heartbeats.map((url) => ({ format: 'heartbeat' as const, url }))
    for (const { format, url } of [...destinations, ...monitors]) {
      const id = stableHash([format, url])
      const own = format === 'heartbeat' ? heartbeat_interval : resolve_after
      const { projects = [], periodMs = own } = receivers.get(id) ?? {}
      receivers.set(id, {
        id,
        format,
        url: format === 'slack' ? toSlackUrl(url) : url,
        name: `${format} at ${toPublicHost(url)}`,
        projects: [...new Set([...projects, project])],
        periodMs: Math.min(periodMs, own),
      })
    }
  }
  return [...receivers.values()]
}

const DISCORD_HOST = /^(?:(?:ptb|canary)\.)?discord(?:app)?\.com$/
const DISCORD_HOOK = /^(\/api(?:\/v\d+)?\/webhooks\/\d+\/[\w-]+)\/?$/

/** Discord hands out a URL for its own format, and takes Slack's one level below it. */
const toSlackUrl = (text: string): string => {
  const url = new URL(text)
  if (!DISCORD_HOST.test(url.hostname) || !DISCORD_HOOK.test(url.pathname)) return text
  url.pathname = url.pathname.replace(DISCORD_HOOK, '$1/slack')
  return url.href
}

/** Some services put the secret into a subdomain. */
const toPublicHost = (url: string): string => {
  const { hostname, host } = new URL(url)
  return isIP(hostname) ? host : host.split('.').slice(-2).join('.')
}
