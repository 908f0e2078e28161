// Reads the workflows of `serfnode init --ci` as their services do, as far as these files need it.
import { parse } from 'yaml'

export const JOBS = ['deploy', 'preview', 'remove-preview'] as const

export type JobName = (typeof JOBS)[number] | 'remove-closed-previews'

type Variables = Record<string, string>

/** Each script runs in a shell of its own. */
export type Job = { hasCheckout: boolean; scripts: { text: string; env: Variables }[] }

type GithubStep = { uses?: string; run?: string; env?: Variables }

/** `context` has the value of each expression, such as `vars.STAGING_HOSTS`. */
export const readGithubJob = (text: string, name: JobName, context: Variables): Job => {
  const workflow = parse(text)
  const job = workflow.jobs[name]
  const steps: GithubStep[] = job.steps
  return {
    hasCheckout: steps.some(({ uses }) => uses?.startsWith('actions/checkout')),
    scripts: steps.flatMap(({ run, env }) => {
      const all = { ...workflow.env, ...job.env, ...env }
      return run === undefined ? [] : { text: run, env: expand(all, /\$\{\{ (\S+) \}\}/g, context) }
    }),
  }
}

/** The job with what it `extends`. */
export const mergeGitlabJob = (text: string, name: string): ReturnType<typeof parse> => {
  const job = parse(text)[name]
  const base = job.extends ? mergeGitlabJob(text, job.extends) : {}
  return { ...base, ...job, variables: { ...base.variables, ...job.variables } }
}

/** `context` has the variables of the project and the pipeline. */
export const readGitlabJob = (text: string, name: JobName, context: Variables): Job => {
  const { variables, before_script, script } = mergeGitlabJob(text, name)
  const env = { ...expand(variables, /\$(\w+)/g, context), ...context }
  return {
    hasCheckout: variables.GIT_STRATEGY !== 'none',
    scripts: [{ text: [...before_script, ...script].join('\n'), env }],
  }
}

const expand = (variables: Variables, reference: RegExp, context: Variables): Variables =>
  Object.fromEntries(
    Object.entries(variables).map(([name, value]) => [
      name,
      value.replace(reference, (_, key: string) => context[key] ?? ''),
    ]),
  )
