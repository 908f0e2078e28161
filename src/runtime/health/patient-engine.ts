// On a busy host, a call that times out says more about the load than about the engine.
import type { Docker } from '../../drivers/docker/client.ts'

/** In place of 5 s. Calls that create, start or remove get six times as long. */
export const PATIENT_TIMEOUT_MS = 30_000

/** A client that chooses between the two at each call. */
export const patientWhile = (isStrained: () => boolean, usual: Docker, patient: Docker): Docker =>
  Object.fromEntries(
    Object.keys(usual).map((name) => [
      name,
      (...args: unknown[]) => {
        const client = isStrained() ? patient : usual
        return Reflect.apply(client[name as keyof Docker], client, args)
      },
    ]),
  ) as unknown as Docker
