import { Fragment } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { isProblem } from '../../history/timeline.ts'
import type { DashboardItem, ItemDetails, PortLink } from '../protocol.ts'
import { Actions } from './actions.tsx'
import { Backups } from './backups.tsx'
import { Steps } from './command-text.tsx'
import { Chip, formatRestarts, Gauges, Section, StatusIcon, useShowMore } from './components.tsx'
import { hasPreviousLogs, Log } from './log.tsx'
import { Autoscaling, JobRuns, StandbyAge } from './policies.tsx'
import { Relations } from './relations.tsx'
import { Releases } from './releases.tsx'
import { postJson, usePolling } from './requests.ts'
import { byUrgency, type DashboardState, displayKind, getItems, isLive } from './state.ts'
import { StatusDetails } from './summary.tsx'
import { Timeline } from './timeline.tsx'
import { Urls } from './urls.tsx'
import { UsageCharts } from './usage-charts.tsx'

const PARTS_TITLES: Partial<Record<DashboardItem['kind'], string>> = {
  host: 'Runs here',
  service: 'Replicas',
  role: 'Nodes',
  node: 'Children',
}

const Port = ({ label, host = location.hostname, port, protocol }: PortLink) => {
  const address = `${/^[^[]*:/.test(host) ? `[${host}]` : host}:${port}`
  if (protocol) return <span class="chip">{`${label} at ${address}`}</span>
  return (
    <a
      class="chip"
      href={`${/ 8?443$/.test(label) ? 'https' : 'http'}://${address}/`}
      target="_blank"
      rel="noreferrer"
    >
      {label} at {address}
    </a>
  )
}

const Parts = ({ parent, parts }: { parent: DashboardItem; parts: readonly DashboardItem[] }) => {
  const [visible, moreButton] = useShowMore(parts, 20, 500)
  return (
    <Section title={PARTS_TITLES[parent.kind] ?? ''}>
      <ul class="parts">
        {visible.map((part) => (
          <li key={part.id}>
            <Chip item={part} /> {part.state}
            {parent.names && part.where && ` · ${part.where}`}
            {parent.names && formatRestarts(part)} <span class="quiet">{part.reason}</span>
          </li>
        ))}
      </ul>
      {moreButton}
    </Section>
  )
}

export const ItemPage = ({
  item,
  dashboard,
}: {
  item: DashboardItem
  dashboard: DashboardState
}) => {
  const {
    id,
    kind,
    level,
    name,
    state,
    facts = [],
    lines = [],
    job,
    autoscaler,
    gauges,
    releases = [],
  } = item
  const { items, moments } = dashboard
  const [details, setDetails] = useState<ItemDetails>()
  usePolling(5_000, async (signal) => setDetails(await postJson('/details', { id }, signal)), [id])
  const [parents, parts] = [
    getItems(items, item.parents),
    getItems(items, item.parts).sort(byUrgency),
  ]
  const ports = new Map(
    [...(item.ports ?? []), ...(details?.ports ?? [])].map((port) => [port.label, port]),
  )
  const serviceOrRole = [item, ...parents].find(({ names }) => names)
  // Prefers a failing part, and is chosen once: the log must not switch while it is being read.
  const logItemId = useRef('')
  const hasMergedLog = kind === 'service' && parts.some(({ source }) => source)
  const logItem =
    items.get(logItemId.current) ??
    (hasMergedLog
      ? item
      : [...parts.filter(isProblem), item, ...parts].find(({ source }) => source))
  logItemId.current = logItem?.id ?? ''
  const ids = new Set([id, ...(kind === 'role' ? (item.parts ?? []) : [])])
  return (
    <>
      <section class={`summary small ${level}`} aria-label={`Summary of ${name}`}>
        <p class="chips quiet">
          {displayKind(item)}
          {parents.map((parent) => (
            <Fragment key={parent.id}>
              {parent.kind === 'host' ? ' on' : ' of'}
              <Chip item={parent} />
            </Fragment>
          ))}
        </p>
        <h1 tabIndex={-1}>
          <StatusIcon level={level} />
          {name} {state}
        </h1>
        <StatusDetails item={item} items={items} />
        <StandbyAge item={item} />
        <Actions item={item} isLive={isLive(dashboard)} />
      </section>
      <div class="columns">
        <div>
          {gauges && (
            <Section title="Machine">
              <Gauges gauges={gauges} />
            </Section>
          )}
          {item.urls && <Urls urls={item.urls} />}
          {job?.backup && <Backups item={item} />}
          {job && <JobRuns job={job} />}
          {parts.length > 0 && <Parts parent={item} parts={parts} />}
          {autoscaler && <Autoscaling autoscaler={autoscaler} />}
          {serviceOrRole && !(serviceOrRole.job && !serviceOrRole.needs?.length) && (
            <Relations item={serviceOrRole} items={items} />
          )}
          <UsageCharts details={details} />
          {lines.length > 0 && (
            <Section title="Log lines before its last exit">
              <pre class="card">{lines.join('\n')}</pre>
            </Section>
          )}
          {(logItem || hasPreviousLogs(item)) && <Log item={logItem ?? item} isLive={!!logItem} />}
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
                      {[...ports.values()].map((port) => (
                        <Port key={port.label} {...port} />
                      ))}
                    </dd>
                  </>
                )}
              </dl>
              <Steps steps={item.factSteps} />
            </Section>
          )}
          <Releases releases={releases} />
          <Timeline
            title="History"
            items={items}
            entries={moments.filter(({ about }) => about.some((subject) => ids.has(subject)))}
          />
        </div>
      </div>
    </>
  )
}
