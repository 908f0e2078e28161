import type { VNode } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { DashboardItem } from '../protocol.ts'
import { Chip, hrefOf, Mark, Section } from './components.tsx'
import { byUrgency, type Items, itemsOf, type Shown } from './state.ts'
import { Timeline } from './timeline.tsx'

const GROUPS = [
  ['Hosts', ['host']],
  ['Services', ['service', 'role']],
  ['Nodes', ['node']],
] as const

const MOST_CHIPS = 12
/** The browser lays out only those blocks of cards that can be seen. It fills one to four columns. */
const BLOCK = 12

const Card = ({ item, all }: { item: DashboardItem; all: readonly DashboardItem[] }) => {
  const { id, kind, level, name, state, where } = item
  const parts = all.toSorted(byUrgency).slice(0, MOST_CHIPS)
  const labelOf = (part: DashboardItem): string =>
    kind === 'service'
      ? `${part.name.split('/').at(-1)}${part.where ? ` on ${part.where}` : ''}`
      : part.name
  return (
    <article class={`card ${level}`}>
      <h3>
        <Mark level={level} />
        <a href={hrefOf(id)}>{name}</a>
      </h3>
      <p class="quiet">
        {kind === 'role' && 'role, '}
        {state}
        {where && ` · ${where}`}
      </p>
      <div class="chips">
        {parts.map((part) => (
          <Chip key={part.id} item={part} label={labelOf(part)} />
        ))}
        {all.length > parts.length && (
          <a class="chip" href={hrefOf(id)}>
            {all.length - parts.length} more
          </a>
        )}
      </div>
    </article>
  )
}

const drawn = new WeakMap<DashboardItem, { all: readonly DashboardItem[]; card: VNode }>()

/** The same element as long as nothing on it changes, which Preact then passes over. */
const cardOf = (item: DashboardItem, items: Items): VNode => {
  const [all, before] = [itemsOf(items, item.parts), drawn.get(item)]
  if (before && all.every((one, at) => one === before.all[at])) return before.card
  const card = <Card key={item.id} item={item} all={all} />
  drawn.set(item, { all, card })
  return card
}

const Groups = ({ items, filter }: { items: Items; filter: string }) => {
  const has = ({ name }: DashboardItem): boolean => name.toLowerCase().includes(filter)
  const groups = GROUPS.flatMap(([title, kinds]) => {
    const all = [...items.values()]
      .filter(
        (one) =>
          kinds.some((kind) => kind === one.kind) &&
          (has(one) || itemsOf(items, one.parts).some(has)),
      )
      .sort(byUrgency)
    const starts = Array.from({ length: Math.ceil(all.length / BLOCK) }, (_, at) => at * BLOCK)
    return all.length === 0 ? (
      []
    ) : (
      <Section key={title} title={title}>
        {starts.map((start) => (
          <div key={start} class={start > 0 ? 'cards later' : 'cards'}>
            {all.slice(start, start + BLOCK).map((item) => cardOf(item, items))}
          </div>
        ))}
      </Section>
    )
  })
  return groups.length > 0 ? groups : <p>Nothing has this name.</p>
}

export const Overview = ({ shown: { items, moments } }: { shown: Shown }) => {
  const [filter, setFilter] = useState('')
  const groups = useMemo(
    () => <Groups items={items} filter={filter.trim().toLowerCase()} />,
    [items, filter],
  )
  return (
    <div class="columns">
      <div>
        <input
          type="search"
          aria-label="Find by name"
          placeholder="Find by name ( / )"
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
        {groups}
      </div>
      <Timeline title="Lately" moments={moments} items={items} />
    </div>
  )
}
