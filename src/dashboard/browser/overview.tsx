import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import type { DashboardItem } from '../protocol.ts'
import { useChoice } from './address.ts'
import { Chip, formatRestarts, Gauges, itemHref, Section, StatusIcon } from './components.tsx'
import { Alerts, Schedule, StandbyAge } from './policies.tsx'
import { listReleases, Releases } from './releases.tsx'
import { Risks } from './risks.tsx'
import { SearchBox } from './search-box.tsx'
import { byUrgency, type DashboardState, displayKind, getItems, type ItemMap } from './state.ts'
import { Timeline } from './timeline.tsx'
import { CardUrls } from './urls.tsx'

const GROUPS = [
  ['Hosts', ['host']],
  ['Services', ['service', 'role']],
  ['Replicated volumes', ['volume']],
  ['Jobs', ['job']],
  ['Nodes', ['node']],
] as const

const MAX_CHIPS = 12
/** The browser lays out only the visible blocks of cards. A block fills one to four columns evenly. */
const BLOCK_SIZE = 12

const Card = ({ item, allParts }: { item: DashboardItem; allParts: readonly DashboardItem[] }) => {
  const { id, kind, level, name, state, where, address, gauges, job, autoscaler } = item
  const parts = allParts.toSorted(byUrgency).slice(0, MAX_CHIPS)
  const chipLabel = (part: DashboardItem): string =>
    kind === 'service'
      ? `${part.name.split('/').at(-1)}${part.where ? ` on ${part.where}` : ''}`
      : part.name
  return (
    <article class={`card ${level}`}>
      <h3>
        <StatusIcon level={level} />
        <a href={itemHref(id)}>{name}</a>
      </h3>
      <p class="quiet">
        {kind === 'role' && 'role, '}
        {item.volume && `${item.volume} `}
        {state}
        {where && ` · ${where}`}
        {address && ` · ${address}`}
        {autoscaler && ` · scales from ${autoscaler.min} to ${autoscaler.max}`}
        {formatRestarts(item)}
      </p>
      {gauges && <Gauges gauges={gauges} />}
      {item.urls && <CardUrls urls={item.urls} />}
      <StandbyAge item={item} />
      {job && <Schedule job={job} />}
      <div class="chips">
        {parts.map((part) => (
          <Chip key={part.id} item={part} label={chipLabel(part)} />
        ))}
        {allParts.length > parts.length && (
          <a class="chip" href={itemHref(id)}>
            {allParts.length - parts.length} more
          </a>
        )}
      </div>
    </article>
  )
}

const cardCache = new WeakMap<DashboardItem, { parts: readonly DashboardItem[]; card: VNode }>()

/** Returns the same element while the item and its parts are unchanged, so that Preact skips it. */
const renderCard = (item: DashboardItem, items: ItemMap): VNode => {
  const [parts, cached] = [getItems(items, item.parts), cardCache.get(item)]
  if (cached && parts.every((part, index) => part === cached.parts[index])) return cached.card
  const card = <Card key={item.id} item={item} allParts={parts} />
  cardCache.set(item, { parts, card })
  return card
}

const Groups = ({ items, filter }: { items: ItemMap; filter: string }) => {
  // A pasted URL may go on after that of its service.
  const matches = ({ name, address = '', volume = '', urls = [] }: DashboardItem): boolean =>
    [name, address, volume].some((text) => text.toLowerCase().includes(filter)) ||
    urls.some(({ url }) => url.toLowerCase().includes(filter) || filter.startsWith(`${url}/`))
  const groups = GROUPS.flatMap(([title, kinds]) => {
    const members = [...items.values()]
      .filter(
        (item) =>
          kinds.some((kind) => kind === displayKind(item)) &&
          (matches(item) || getItems(items, item.parts).some(matches)),
      )
      .sort(byUrgency)
    const starts = Array.from(
      { length: Math.ceil(members.length / BLOCK_SIZE) },
      (_, index) => index * BLOCK_SIZE,
    )
    return members.length === 0 ? (
      []
    ) : (
      <Section key={title} title={title}>
        {starts.map((start) => (
          <div key={start} class={start > 0 ? 'cards later' : 'cards'}>
            {members.slice(start, start + BLOCK_SIZE).map((item) => renderCard(item, items))}
          </div>
        ))}
      </Section>
    )
  })
  return groups.length > 0 ? groups : <p>Nothing matches.</p>
}

export const Overview = ({
  dashboard: { items, moments, alerts, risks, prefixAfterLoss },
}: {
  dashboard: DashboardState
}) => {
  const filter = useChoice('search') ?? ''
  const releases = useMemo(() => listReleases(items), [items])
  const groups = useMemo(
    () => <Groups items={items} filter={filter.trim().toLowerCase()} />,
    [items, filter],
  )
  return (
    <div class="columns">
      <div>
        <SearchBox label="Find by name or URL" />
        {groups}
      </div>
      <div>
        {alerts && <Alerts {...alerts} />}
        {risks && <Risks {...risks} afterLoss={prefixAfterLoss} />}
        <Releases releases={releases} />
        <Timeline title="Recent changes" entries={moments} items={items} />
      </div>
    </div>
  )
}
