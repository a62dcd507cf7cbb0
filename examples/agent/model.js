import { setTimeout as sleep } from 'node:timers/promises'

/**
 * A stand-in for a language model, which needs no network. To use a real model, export a function with
 * the same signature from another module, and pass the path of that module as `--model`.
 */
export default async function* model(messages, signal) {
  const answer = `You asked: "${messages.at(-1).text}". I am only a stand-in, so I type slowly and give you time to experiment. Press Stop, reload this page, or kill the process that runs me. Another process then starts this answer again, and the history keeps exactly one copy.`
  for (const token of answer.split(/(?= )/)) {
    yield token
    await sleep(100, undefined, { signal })
  }
}
