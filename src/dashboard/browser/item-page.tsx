import { Fragment } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { isProblem } from '../../history/timeline.ts'
import type { DashboardItem, ItemDetails, PortLink } from '../protocol.ts'
import { Deeds } from './actions.tsx'
import { Chip, Mark, Section, useMore } from './components.tsx'
import { Log } from './log.tsx'
import { Relations } from './relations.tsx'
import { ask, useRepeated } from './requests.ts'
import { byUrgency, itemsOf, type Shown } from './state.ts'
import { Why } from './summary.tsx'
import { Timeline } from './timeline.tsx'
import { Curves } from './usage-charts.tsx'

const PARTS: Partial<Record<DashboardItem['kind'], string>> = {
  host: 'Runs here',
  service: 'Replicas',
  role: 'Nodes',
  node: 'Children',
}

const Port = ({ label, host = location.hostname, port }: PortLink) => {
  const at = `${/^[^[]*:/.test(host) ? `[${host}]` : host}:${port}`
  return (
    <a
      class="chip"
      href={`${/ 8?443$/.test(label) ? 'https' : 'http'}://${at}/`}
      target="_blank"
      rel="noreferrer"
    >
      {label} at {at}
    </a>
  )
}

const Parts = ({ of, parts }: { of: DashboardItem; parts: readonly DashboardItem[] }) => {
  const [some, more] = useMore(parts, 20, 500)
  return (
    <Section title={PARTS[of.kind] ?? ''}>
      <ul class="parts">
        {some.map((one) => (
          <li key={one.id}>
            <Chip item={one} /> {one.state}
            {of.names && one.where && ` · ${one.where}`} <span class="quiet">{one.reason}</span>
          </li>
        ))}
      </ul>
      {more}
    </Section>
  )
}

export const ItemPage = ({
  item,
  shown: { items, moments },
}: {
  item: DashboardItem
  shown: Shown
}) => {
  const { id, kind, level, name, state, facts = [], lines = [] } = item
  const [details, setDetails] = useState<ItemDetails>()
  useRepeated(5_000, async (signal) => setDetails(await ask('/details', { id }, signal)), [id])
  const [parents, parts] = [
    itemsOf(items, item.parents),
    itemsOf(items, item.parts).sort(byUrgency),
  ]
  const ports = new Map(
    [...(item.ports ?? []), ...(details?.ports ?? [])].map((one) => [one.label, one]),
  )
  const named = [item, ...parents].find(({ names }) => names)
  // The part in trouble, chosen once: a log must not change while it is read.
  const chosen = useRef('')
  const logged =
    items.get(chosen.current) ??
    [...parts.filter(isProblem), item, ...parts].find(({ source }) => source)
  chosen.current = logged?.id ?? ''
  const ids = new Set([id, ...(kind === 'role' ? (item.parts ?? []) : [])])
  return (
    <>
      <section class={`verdict small ${level}`} aria-label={`Summary of ${name}`}>
        <p class="chips quiet">
          {kind}
          {parents.map((one) => (
            <Fragment key={one.id}>
              {one.kind === 'host' ? ' on' : ' of'}
              <Chip item={one} />
            </Fragment>
          ))}
        </p>
        <h1 tabIndex={-1}>
          <Mark level={level} />
          {name} {state}
        </h1>
        <Why item={item} items={items} />
        <Deeds item={item} />
      </section>
      <div class="columns">
        <div>
          {parts.length > 0 && <Parts of={item} parts={parts} />}
          {named && <Relations item={named} items={items} />}
          <Curves minutes={details?.minutes} />
          {lines.length > 0 && (
            <Section title="Log lines before its last exit">
              <pre class="card">{lines.join('\n')}</pre>
            </Section>
          )}
          {logged && <Log item={logged} />}
        </div>
        <div>
          {facts.length + ports.size > 0 && (
            <Section title="Facts">
              <dl>
                {facts.map(([label, text]) => (
                  <Fragment key={label}>
                    <dt>{label}</dt>
                    <dd>{text}</dd>
                  </Fragment>
                ))}
                {ports.size > 0 && (
                  <>
                    <dt>Ports</dt>
                    <dd class="chips">
                      {[...ports.values()].map((one) => (
                        <Port key={one.label} {...one} />
                      ))}
                    </dd>
                  </>
                )}
              </dl>
            </Section>
          )}
          <Timeline
            title="History"
            items={items}
            moments={moments.filter(({ about }) => about.some((one) => ids.has(one)))}
          />
        </div>
      </div>
    </>
  )
}
