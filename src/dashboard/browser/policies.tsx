// Scheduled jobs, autoscaling, alerts and standby copies.
import type { StatusLevel } from '../../history/timeline.ts'
import type {
  DashboardAlerts,
  DashboardAutoscaler,
  DashboardItem,
  DashboardRun,
} from '../protocol.ts'
import { Fact, formatDuration, formatTime, Section, StatusIcon, TimeAgo } from './components.tsx'

type Job = NonNullable<DashboardItem['job']>

const runLevel = ({ state }: DashboardRun): StatusLevel =>
  state === 'succeeded' ? 'ok' : state === 'running' ? 'busy' : 'warn'

const describeRun = ({
  state,
  host,
  duration_ms: ms,
  exit_code,
  manual,
  skipped_since,
}: DashboardRun): string =>
  [
    `${state} on ${host}`,
    ms !== undefined && (ms < 10_000 ? `${(ms / 1000).toFixed(1)} s` : formatDuration(ms)),
    exit_code !== undefined && `exit code ${exit_code}`,
    manual && 'started manually',
    skipped_since && `makes up for the runs since ${formatTime(skipped_since)}`,
  ]
    .filter(Boolean)
    .join(' · ')

export const Schedule = ({ job: { schedule, next_run, runs, backup } }: { job: Job }) => (
  <dl>
    {backup && (
      <Fact label="Last good backup">
        {backup.last_good ? <TimeAgo time={backup.last_good} /> : 'none yet'}
      </Fact>
    )}
    <Fact label="Schedule">
      <code>{schedule}</code>
    </Fact>
    {next_run && (
      <Fact label="Next run">
        <TimeAgo time={next_run} />
      </Fact>
    )}
    {runs[0] && (
      <Fact label="Last run">
        {formatTime(runs[0].started)}, {runs[0].state}
      </Fact>
    )}
  </dl>
)

export const JobRuns = ({ job }: { job: Job }) => (
  <>
    <Section title="Schedule">
      <Schedule job={job} />
    </Section>
    <Section title="Last runs">
      {job.runs.length === 0 && <p class="quiet">No run is recorded.</p>}
      <ol class="parts">
        {job.runs.map((run, index) => (
          <li key={run.id + run.host}>
            <StatusIcon level={runLevel(run)} />
            <time dateTime={run.started}>{formatTime(run.started)}</time> {describeRun(run)}
            <p class="quiet">{run.reason}</p>
            {run.output && run.output.length > 0 && (
              <details open={index === 0}>
                <summary>Output</summary>
                <pre class="card">{run.output.join('\n')}</pre>
              </details>
            )}
          </li>
        ))}
      </ol>
    </Section>
  </>
)

export const Autoscaling = ({ autoscaler }: { autoscaler: DashboardAutoscaler }) => {
  const { min, max, replicas, metric, target, hold, steps } = autoscaler
  return (
    <Section title="Autoscaling">
      <dl>
        <Fact label="Range">
          {min} to {max} replicas, now {replicas}
        </Fact>
        <Fact label="Target">
          {target} {metric === 'cpu' ? '% of a core' : metric} for each replica
        </Fact>
        {hold && <Fact label="On hold">{hold}</Fact>}
        {steps.toReversed().map(({ time, from, to, reason }) => (
          <Fact key={time} label={formatTime(time)}>
            from {from} to {to}: {reason}
          </Fact>
        ))}
      </dl>
    </Section>
  )
}

export const Alerts = ({ alerts, receivers }: DashboardAlerts) => (
  <Section title="Alerts">
    <ul class="parts">
      {alerts.length === 0 && <li class="quiet">No alert is open.</li>}
      {alerts.map(({ id, summary, severity, state, sent, unsent = 'not sent' }) => (
        <li key={id}>
          <StatusIcon
            level={state === 'resolving' ? 'busy' : severity === 'critical' ? 'down' : 'warn'}
          />
          {summary}{' '}
          <span class="quiet">
            · {state}, {sent ? `sent ${formatTime(sent)}` : unsent}
          </span>
        </li>
      ))}
    </ul>
    <ul class="parts" aria-label="Receivers">
      {receivers.length === 0 && <li class="quiet">No receiver is configured.</li>}
      {receivers.map(({ name, projects, error }, index) => (
        <li key={index} class={error ? 'card warn' : 'quiet'}>
          Receiver {name}, for {projects.join(', ')}
          {error && (
            <p>
              <StatusIcon level="warn" />
              Delivery failed: {error}
            </p>
          )}
        </li>
      ))}
    </ul>
  </Section>
)

export const StandbyAge = ({ item: { standby } }: { item: DashboardItem }) =>
  standby ? (
    <p class="quiet">
      Standby copy on {standby.host}: <TimeAgo time={standby.taken} />
    </p>
  ) : null
