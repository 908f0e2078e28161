// Up to 1.18.0, for running hosts. They ask a peer's labels for each feature, so every host still
// advertises these capabilities, which belong to no key.

/** By the released version that first asked for them. */
export const RELEASED_CAPABILITIES = {
  '1.1.0': ['removal', 'releases', 'images', 'host-health', 'settings'],
  '1.9.4': [
    'deploys',
    'image-locality',
    'recovery',
    'conversion',
    'lifecycle',
    'address',
    'upgrade',
    'drains',
  ],
  '1.18.0': ['missing-variables'],
} as const
