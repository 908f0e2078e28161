import {
  ALERT_FORMATS,
  MAX_ALERT_URLS,
  RECEIVER_KINDS,
} from '../../../../src/spec/service/policies.ts'
import type { SettingDocs } from '../setting-doc.ts'

const URLS = `URL, or a list of up to ${MAX_ALERT_URLS}`

export const POLICY_DOCS: SettingDocs = {
  schedule: {
    purpose: 'run a job at fixed times',
    meaning:
      'Makes the service a job that runs at these times, once in the cluster, in a new container. `up` does not run it. A cron expression alone is short for `{ cron: EXPRESSION }`.',
    type: 'cron expression or map',
    example: `
services:
  backup:
    image: my_backup
    x-serfnode:
      schedule: { cron: "30 2 * * *", timezone: Europe/Berlin, timeout: 20m }`,
    keys: {
      cron: {
        type: 'cron expression',
        meaning:
          'Five fields: minute, hour, day, month and weekday. A sixth field, in front, gives the seconds. `@hourly`, `@daily`, `@weekly` and `@monthly` work too.',
      },
      timezone: {
        type: 'name such as `America/New_York`',
        default: '`UTC`',
        meaning: 'The time zone of `cron`.',
      },
      deadline: {
        default: '`1h`',
        meaning: 'How late a run may begin. After that, the run is missed.',
      },
      timeout: {
        meaning: 'How long a run may take, retries included. Then it is stopped, and has failed.',
      },
    },
    notes: [
      "Day and weekday combine as in Debian's cron. If one of them begins with `*`, both must match: `0 0 1-7 * */7` is the first Sunday of each month. Otherwise either is enough: `0 0 1,15 * 5` is the 1st, the 15th and every Friday.",
      'A scheduled job cannot have several replicas, `mode: global` or `autoscale`, and no service can depend on it.',
    ],
    guide: 'deploy/jobs.md',
    rules: 'jobs.md',
  },
  autoscale: {
    purpose: 'set the number of replicas by the load',
    meaning:
      'Lets the hosts set the number of replicas, so that the average replica stays near a target. Give exactly one target: `cpu` or `connections`.',
    example: `
services:
  web:
    image: my_web
    x-serfnode:
      autoscale: { min: 2, max: 8, cpu: 60% }`,
    keys: {
      min: { meaning: 'The lowest number of replicas.' },
      max: { meaning: 'The highest number of replicas. Reaching it is an alert.' },
      cpu: {
        type: 'percentage, such as `60%`',
        meaning: 'The target in percent of one core, as `docker stats` shows it.',
      },
      connections: {
        meaning:
          'The target in open TCP connections that a replica has accepted. All count, from anywhere, and idle ones too.',
      },
      scale_down_after: {
        default: '`5m`',
        meaning: 'How long the load must stay low before replicas are removed.',
      },
    },
    notes: [
      "It is refused for a job, and for a service with data, `mode: global`, a `container_name` or a fixed address. A `cpu` target above 90 % of the service's own CPU limit is refused too.",
    ],
    guide: 'deploy/scaling.md',
    rules: 'placement.md',
  },
  alerts: {
    purpose: 'send alerts about problems',
    meaning:
      "The receivers that the hosts tell when something is wrong, and when it is over. They hear of this project's services and of all hosts.",
    example: `
x-serfnode:
  alerts:
    ntfy: \${NTFY_URL:?}
    heartbeat: \${HEARTBEAT_URL:?}
services:
  web:
    image: my_web`,
    keys: {
      ...Object.fromEntries(
        ALERT_FORMATS.toSorted().map((kind) => [
          kind,
          { type: URLS, meaning: RECEIVER_KINDS[kind] },
        ]),
      ),
      heartbeat: {
        type: URLS,
        meaning:
          'One host calls it with `GET`, for as long as any host runs. Have a monitor there warn you when the calls stop.',
      },
      heartbeat_interval: { default: '`1m`', meaning: 'The time between two heartbeats.' },
      resolve_after: {
        default: '`2m`',
        meaning: 'How long a problem must be gone before the all-clear is sent.',
      },
    },
    notes: [
      'A URL begins with `https://` or `http://`. `https://USER:PASSWORD@...` sends basic authentication.',
      'An empty URL, as from an unset variable, causes a warning, and gets nothing.',
    ],
    guide: 'operate/alerts.md',
    rules: 'alerts.md',
  },
}
