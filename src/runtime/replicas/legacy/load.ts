export type LegacyPath = Awaited<ReturnType<typeof loadLegacyPath>>

export const loadLegacyPath = async () => ({
  ...(await import('./legacy-services.ts')),
  ...(await import('./port-publisher.ts')),
  ...(await import('./remote-backends.ts')),
})
