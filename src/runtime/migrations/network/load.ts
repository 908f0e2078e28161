// Up to 1.0.0. A spec without `networking` is legacy: its replicas
// share one bridge, and the node's proxy carries their connections. Most clusters have none, so the
// code that runs them is loaded on demand.

export type LegacyPath = Awaited<ReturnType<typeof loadLegacyPath>>

export const loadLegacyPath = async () => ({
  ...(await import('./legacy-services.ts')),
  ...(await import('./port-publisher.ts')),
  ...(await import('./remote-backends.ts')),
})
