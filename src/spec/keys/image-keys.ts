import { imageName, oneOf } from '../yaml/scalars.ts'
import { type KeyTable, NOT_FOR_CHILDREN, partial, rejected } from './key.ts'
import { text } from './value-parsers.ts'

const NEEDS_CONTAINERD = partial("needs containerd's image store")
const NEEDS_ENTITLEMENT = partial("needs `builder.entitlements` in the engine's `daemon.json`")
const NEEDS_DOCKER_23 = partial('needs Docker 23 or later if the build needs BuildKit')

/** The keys that say where a container's image comes from. */
export const IMAGE_KEYS = {
  image: {
    parser: text,
    child: { parser: imageName, description: 'The image to run, by name or id.', required: true },
  },
  pull: {
    child: {
      parser: oneOf(['always', 'missing', 'never']),
      description:
        'When to pull the image: `always`, `missing` (the default: only if the engine does not have it) or `never`.',
    },
  },
  pull_policy: { parser: (compose) => compose.pullPolicy, child: { hint: 'use "pull"' } },
  pull_refresh_after: { parser: (compose) => compose.period, child: { hint: 'use "pull"' } },
  platform: { parser: text, child: NOT_FOR_CHILDREN },
  build: {
    parser: (compose) => compose.build,
    parts: {
      additional_contexts: partial(
        'needs Docker 23 or later, or a `# syntax=` line; no `oci-layout://`',
      ),
      cache_from: partial('images only; other caches are skipped with a warning'),
      cache_to: partial(
        "`inline`, and with containerd's image store `registry`; others are skipped with a warning",
      ),
      entitlements: NEEDS_ENTITLEMENT,
      isolation: rejected('it is for Windows containers; leave it out', ({ isolation }) =>
        isolation === 'default' ? undefined : isolation,
      ),
      platforms: partial("several at once need containerd's image store; `up` builds only one"),
      privileged: NEEDS_ENTITLEMENT,
      provenance: NEEDS_CONTAINERD,
      sbom: NEEDS_CONTAINERD,
      shm_size: NEEDS_DOCKER_23,
      ulimits: NEEDS_DOCKER_23,
    },
    child: { hint: 'build the image first and name it with "image"' },
  },
  models: {
    parser: (compose) => compose.models,
    support: rejected('it needs Docker Model Runner; run a model server as a service instead'),
    child: NOT_FOR_CHILDREN,
  },
  provider: {
    parser: (compose) => compose.provider,
    support: rejected(
      'it needs a plugin of Docker Compose; create the resource yourself, and pass its address in `environment`',
    ),
    child: NOT_FOR_CHILDREN,
  },
} satisfies Partial<KeyTable>
