import type { ComposeService } from './model.ts'

/**
 * The form of a service from which its version is computed. Where releases ask the engine
 * differently for the same container, this is the oldest form, so that an upgrade does not recreate
 * it. `imageVariables` are the names of the variables that the image sets.
 */
export const toVersionedForm = (
  service: ComposeService,
  imageVariables: readonly string[],
): ComposeService => {
  const { command, entrypoint, environment, volumes } = service
  return {
    ...service,
    // With a command, both forms only clear the image's entrypoint.
    ...(entrypoint?.length === 0 && command?.length && { entrypoint: [''] }),
    // A name without a value has an effect only if it removes a variable of the image.
    environment:
      environment &&
      Object.fromEntries(
        Object.entries(environment).filter(
          ([name, value]) => value !== null || imageVariables.includes(name),
        ),
      ),
    // Whether a missing path is created makes no difference to a container that exists.
    volumes: volumes?.map((mount) =>
      mount.type === 'bind' && !mount.bind
        ? { ...mount, bind: { create_host_path: false } }
        : mount,
    ),
  }
}
