import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ActionPreview, ActionVerb, DashboardAction, DashboardItem } from '../protocol.ts'
import { ask, useRepeated } from './requests.ts'

const WORDS: Record<ActionVerb, string> = {
  restart: 'Restart',
  scale: 'Scale',
  rollback: 'Roll back',
  drain: 'Drain',
  undrain: 'Undrain',
}

type Asking = { item: DashboardItem; verb: ActionVerb; onEnd(deed?: DashboardAction): void }

/** Shows what will happen, and asks. */
const Question = ({ item: { id, name, parts, previous }, verb, onEnd }: Asking) => {
  const dialog = useRef<HTMLDialogElement>(null)
  const [count, setCount] = useState(`${parts?.length}`)
  const [found, setFound] = useState<ActionPreview & { count: string }>()
  // As it was when the question was asked.
  const [version] = useState(previous)
  const deed: DashboardAction = {
    version,
    verb,
    id,
    ...(verb === 'scale' && count !== '' && { replicas: Number(count) }),
  }
  const preview = found?.count === count ? found : undefined

  useLayoutEffect(() => dialog.current?.showModal(), [])
  // The cluster may change while somebody thinks.
  useRepeated(
    3_000,
    async (signal) => {
      const answer = await ask<ActionPreview>('/preview', deed, signal).catch(
        ({ message }: Error) => ({
          steps: [],
          refusal: message,
        }),
      )
      if (!signal.aborted) setFound({ ...answer, count })
    },
    [count],
  )

  return (
    <dialog
      ref={dialog}
      aria-labelledby="question"
      onClose={() => onEnd(dialog.current?.returnValue ? deed : undefined)}
    >
      <h2 id="question">
        {WORDS[verb]} {name}
      </h2>
      {verb === 'scale' && (
        <label class="row">
          Replicas
          <input
            type="number"
            min={0}
            max={1000}
            value={count}
            onInput={(event) => setCount(event.currentTarget.value)}
          />
        </label>
      )}
      <div aria-live="polite">
        {!preview && <p class="quiet">Finding out what will happen</p>}
        <ul>
          {preview?.steps.map((step) => (
            <li key={step}>{step}</li>
          ))}
        </ul>
        {preview?.refusal && <p class="card warn">{preview.refusal}</p>}
      </div>
      <div class="row">
        <button type="button" onClick={() => dialog.current?.close()}>
          Cancel
        </button>
        <button
          type="button"
          class="main"
          disabled={!preview || preview.refusal !== undefined}
          onClick={() => dialog.current?.close('yes')}
        >
          {WORDS[verb]}
        </button>
      </div>
    </dialog>
  )
}

export const Deeds = ({ item }: { item: DashboardItem }) => {
  const [verb, setVerb] = useState<ActionVerb>()
  const [outcome, setOutcome] = useState('')
  const onEnd = (deed?: DashboardAction): void => {
    setVerb(undefined)
    if (!deed) return
    const say = (text: string) => setOutcome(`${WORDS[deed.verb]}: ${text}`)
    say('under way')
    ask('/act', deed).then(
      () => say('the cluster has accepted the request'),
      ({ message }: Error) => say(`failed: ${message}`),
    )
  }
  return (
    <div class="row">
      {item.verbs?.map((one) => (
        <button key={one} type="button" onClick={() => setVerb(one)}>
          {WORDS[one]}…
        </button>
      ))}
      <span aria-live="polite">{outcome}</span>
      {verb && <Question item={item} verb={verb} onEnd={onEnd} />}
    </div>
  )
}
