import type { ComposeProject } from '../model.ts'

type Services = ComposeProject['services']

/**
 * The services that run: those without a profile, and those in an active one. Naming another
 * service activates its profiles, and those of the services that it requires.
 */
export const enableServices = (
  all: Services,
  profiles: readonly string[],
  named: readonly string[],
): Services => {
  const active = new Set(profiles)
  const isEnabled = (name: string): boolean => {
    const own = all[name]?.profiles ?? []
    return own.length === 0 || active.has('*') || own.some((profile) => active.has(profile))
  }
  const required = withDependencies(
    all,
    named.filter((name) => !isEnabled(name)),
    { onlyRequired: true },
  )
  for (const name of required.filter((other) => !isEnabled(other)))
    for (const profile of all[name]?.profiles ?? []) active.add(profile)
  return Object.fromEntries(Object.entries(all).filter(([name]) => isEnabled(name)))
}

/** The named services and all that they depend on, in the order of `services`. */
export const withDependencies = (
  services: Services,
  names: readonly string[],
  { onlyRequired = false } = {},
): string[] => {
  const selected = new Set(names)
  for (const name of selected) {
    for (const [dependency, { required }] of Object.entries(services[name]?.depends_on ?? {}))
      if (required || !onlyRequired) selected.add(dependency)
  }
  return Object.keys(services).filter((name) => selected.has(name))
}

/** Only the services `names`, without their optional dependencies on the others. */
export const pickServices = (services: Services, names: readonly string[]): Services =>
  Object.fromEntries(
    Object.entries(services)
      .filter(([name]) => names.includes(name))
      .map(([name, { depends_on = {}, ...service }]) => {
        const kept = Object.entries(depends_on).filter(
          ([dependency, { required }]) => required || names.includes(dependency),
        )
        return [
          name,
          { ...service, ...(kept.length > 0 && { depends_on: Object.fromEntries(kept) }) },
        ]
      }),
  )
