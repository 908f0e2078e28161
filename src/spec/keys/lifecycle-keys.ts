import { dependsOn } from '../container/depends-on.ts'
import { healthcheck } from '../container/healthcheck.ts'
import { roleName } from '../container/raw-child.ts'
import { restart, restartUnhealthy } from '../container/restart.ts'
import { wants } from '../container/wants.ts'
import { integer } from '../yaml/combinators.ts'
import { duration, signal } from '../yaml/scalars.ts'
import { listOf, located } from '../yaml/value-parser.ts'
import { convertHealthcheck, toNanoseconds } from './conversions.ts'
import { ignored, type KeyTable, NOT_FOR_CHILDREN, partial } from './key.ts'

/** The keys that say when a container starts and stops, and how many there are. */
export const LIFECYCLE_KEYS = {
  depends_on: {
    parser: (compose) => compose.dependencies,
    support: partial(
      '`service_completed_successfully` makes the awaited service a [job](../deploy/jobs.md). A replica that fails over does not wait for dependencies on unreachable hosts',
    ),
    child: {
      parser: dependsOn,
      description:
        'Siblings to wait for before this child starts: `[db]` or `{db: {condition: service_healthy}}`. The conditions are the same as in Compose: `service_started`, `service_healthy` and `service_completed_successfully`.',
    },
  },
  needs: {
    child: {
      parser: listOf(located(roleName), { allowSingle: true }),
      description:
        'Roles of other nodes, and Compose services (`web` or `web.shop`), that must be up before this child starts.',
    },
  },
  wants: {
    child: {
      parser: wants,
      description:
        'Roles and Compose services that this child uses if they exist; `serfnode status` shows which are missing. With `[db]` it starts at once. With `{db: 30s}` it waits that long for `db`, and then starts without it.',
    },
  },
  restart: {
    parser: (compose) => compose.restart,
    support: partial(
      'without it, [a server is restarted when it fails, and a script runs once](lifecycle.md#without-restart). For a [job](../deploy/jobs.md) the default is `no`, and `always` means `on-failure`',
    ),
    child: {
      parser: restart,
      description:
        'The restart policy: `always` (the default), `unless-stopped`, `on-failure`, `on-failure:3` or `no`. With the last three, a child that exits with code 0 counts as completed.',
    },
  },
  healthcheck: {
    parser: (compose) => compose.healthcheck,
    keepsEmpty: true,
    convert: convertHealthcheck,
    child: {
      parser: healthcheck,
      description:
        "The Docker health check: `{test: curl -f localhost, interval: 10s, timeout: 3s, retries: 3, start_period: 30s}`. Defaults to the image's. An unhealthy child receives no connections.",
    },
  },
  restart_unhealthy: {
    child: {
      parser: restartUnhealthy,
      description:
        'How long the child may stay unhealthy before it is restarted, or `never`. The default is `{after: 1m, times: 3}`: at most three restarts in a row.',
    },
  },
  stop_signal: {
    parser: (compose) => compose.asWritten(signal),
    convert: (StopSignal) => ({ config: { StopSignal } }),
    child: {
      parser: signal,
      description: "The signal that stops the child. Defaults to the image's.",
    },
  },
  stop_grace_period: {
    parser: (compose) => compose.duration,
    convert: (period) => ({ config: { StopTimeout: Math.ceil(toNanoseconds(period) / 1e9) } }),
    child: {
      parser: duration,
      description:
        'How long to wait after the stop signal before sending SIGKILL, such as `10s` or `1m30s`.',
    },
  },
  pre_start: { parser: (compose) => compose.preStartHooks, child: NOT_FOR_CHILDREN },
  post_start: { parser: (compose) => compose.hooks, child: NOT_FOR_CHILDREN },
  pre_stop: { parser: (compose) => compose.hooks, child: NOT_FOR_CHILDREN },
  scale: { parser: integer(0), child: { hint: 'start more nodes' } },
  profiles: { parser: (compose) => compose.strings, child: NOT_FOR_CHILDREN },
  develop: {
    parser: (compose) => compose.develop,
    support: ignored('only `docker compose watch` uses it'),
    child: NOT_FOR_CHILDREN,
  },
  'x-serfnode': {
    parser: (compose) => compose.extension,
    support: {
      level: 'supported',
      note: "[Serfnode's own settings](x-serfnode.md)",
    },
    child: NOT_FOR_CHILDREN,
  },
} satisfies Partial<KeyTable>
