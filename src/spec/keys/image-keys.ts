import { imageName, oneOf } from '../yaml/scalars.ts'
import { type KeyTable, NOT_FOR_CHILDREN, rejected } from './key.ts'
import { text } from './value-parsers.ts'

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
