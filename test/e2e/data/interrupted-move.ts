// A database on two hosts, and a move of it that is left at one of its steps.
import { signalCommand, spawnCommand } from '../../support/lab/command.ts'
import { bash, type DatabaseApp } from '../../support/lab/database-app.ts'
import { findSides, MOVE_STEPS, type Side, untilOneServes, untilStep } from './steps.ts'

type MoveStep = keyof typeof MOVE_STEPS

export const MOVE_STEP_NAMES = Object.keys(MOVE_STEPS) as MoveStep[]

export const startForMoves = async (app: DatabaseApp) => {
  await app.start()
  // This keeps the project's network on both hosts. Otherwise the target creates it at the installation, and
  // Docker loses a subnet for good if the power is cut just then: see docs/reference/engines.md.
  const resident = { ...bash('sleep infinity'), deploy: { mode: 'global' } }
  await app.deploy(app.lab.host('h1'), { services: { resident } })
}

/** The command is killed at that step, so the hosts are on their own. */
export const moveUntil = async (app: DatabaseApp, step: MoveStep) => {
  const sides = await findSides(app)
  const reached = untilStep(sides, MOVE_STEPS[step])
  const command = await spawnCommand(sides.source, ['move', 'pg', sides.target.name], {})
  await reached
  await signalCommand(command, 'SIGKILL')
  return sides
}

export const untilOneServesAfterPowerCut = async (
  app: DatabaseApp,
  step: MoveStep,
  victim: Side,
) => {
  const { name } = (await moveUntil(app, step))[victim]
  await app.lab.kill(name)
  await app.lab.boot(name)
  await untilOneServes(app)
}
