import { useEffect, useState } from 'preact/hooks'
import type { DashboardBackups, DashboardItem } from '../protocol.ts'
import { Fact, formatTime, Section, StatusIcon, TimeAgo, useShowMore } from './components.tsx'
import { postJson } from './requests.ts'

/** What the storage has. A look costs a container and traffic, so it is repeated only after a run, or on request. */
export const Backups = ({ item: { id, job } }: { item: DashboardItem }) => {
  const [result, setResult] = useState<DashboardBackups & { time: number }>()
  const [requests, setRequests] = useState(0)
  const { repository, windows = [], errors = [] } = result ?? {}
  const [backups, moreButton] = useShowMore(repository?.backups ?? [], 3)

  useEffect(() => {
    const request = new AbortController()
    setResult(undefined)
    void postJson<DashboardBackups>('/backups', { id }, request.signal)
      .catch(({ message }: Error) => ({ windows: [], errors: [message] }))
      .then((read) => request.signal.aborted || setResult({ ...read, time: Date.now() }))
    return () => request.abort()
  }, [id, requests, job?.runs.find(({ state }) => state !== 'running')?.id])

  return (
    <Section title="Backups">
      {errors.map((error) => (
        <p key={error} class="card warn">
          Could not be read: {error}
        </p>
      ))}
      <dl>
        {repository && <RepositoryFacts {...repository} />}
        {windows.map(({ service, from, until }) => (
          <Fact key={service + from} label="Any time">
            {service}, from <TimeAgo time={from} /> until {formatTime(until)}
          </Fact>
        ))}
      </dl>
      <ol class="parts">
        {backups.map(({ id, time, isFaulty, details }) => (
          <li key={id}>
            <StatusIcon level={isFaulty ? 'warn' : 'ok'} />
            <time dateTime={time}>{formatTime(time)}</time> <code>{id}</code> {details}
          </li>
        ))}
      </ol>
      <p class="row quiet">
        {moreButton}
        {result ? `As of ${formatTime(result.time)}` : 'Asking the storage…'}
        <button type="button" disabled={!result} onClick={() => setRequests(requests + 1)}>
          Read again
        </button>
      </p>
    </Section>
  )
}

const RepositoryFacts = ({ oldest, rehearsal }: NonNullable<DashboardBackups['repository']>) => (
  <>
    <Fact label="Reaches back to">
      {oldest ? <TimeAgo time={oldest} /> : 'no complete backup yet'}
    </Fact>
    <Fact label="Last rehearsal">
      {rehearsal ? (
        <>
          <StatusIcon level={rehearsal.has_failed ? 'warn' : 'ok'} />
          {rehearsal.has_failed ? 'failed' : 'passed'}, <TimeAgo time={rehearsal.time} />
        </>
      ) : (
        'none yet'
      )}
    </Fact>
  </>
)
