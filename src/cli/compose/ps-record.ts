import { truncate } from '../../lib/terminal/text-width.ts'
import { formatAgo, type ListedContainer } from '../../operations/containers/container-states.ts'
import { formatPublishers, type Publisher } from '../../operations/containers/publishers.ts'

/** As Go prints a time: `2030-01-31 12:00:00 +0000 UTC`. */
const formatTime = (unixSeconds: number): string =>
  new Date(unixSeconds * 1000).toISOString().replace(/T(.*)\..*/, ' $1 +0000 UTC')

/** `a=1,b=2`. */
export const formatLabels = (labels: Readonly<Record<string, string>>): string =>
  Object.entries(labels)
    .map((pair) => pair.join('='))
    .join(',')

/** The fields of `docker compose ps --format`, and `Host`. */
export const toPsRecord = (
  listed: ListedContainer,
  publishers: readonly Publisher[],
  { trunc, nowMs }: { trunc: boolean; nowMs: number },
) => {
  const { summary } = listed.container ?? {}
  const { Id = '', Labels = {}, Mounts = [] } = summary ?? {}
  const shorten = (text: string, width: number): string => (trunc ? truncate(text, width) : text)
  return {
    Command: summary ? JSON.stringify(shorten(summary.Command, 20)) : '',
    CreatedAt: summary ? formatTime(summary.Created) : '',
    ExitCode: listed.exitCode,
    Health: listed.health,
    Host: listed.host,
    ID: trunc ? Id.slice(0, 12) : Id,
    Image: listed.image,
    Label: (name: string): string => (Object.hasOwn(Labels, name) ? Labels[name]! : ''),
    Labels: formatLabels(Labels),
    LocalVolumes: `${Mounts.filter(({ Type }) => Type === 'volume').length}`,
    Mounts: Mounts.map(({ Name, Source = '' }) => shorten(Name || Source, 15)).join(','),
    Name: listed.name,
    Names: listed.name,
    Networks: Object.keys(summary?.NetworkSettings.Networks ?? {}).join(','),
    Ports: formatPublishers(publishers),
    Project: listed.project,
    Publishers: publishers,
    RunningFor: summary ? formatAgo(nowMs - summary.Created * 1000) : '',
    Service: listed.service,
    // Compose does not measure it either.
    Size: '0B',
    State: listed.state,
    Status: listed.status,
  }
}
