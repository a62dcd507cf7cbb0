import { existsSync, writeFileSync } from 'node:fs'
import jsonServer from 'json-server'
import { get, PORT, post, probe } from './kit.js'

const file = `${process.env.HOME}/db.json`
if (!existsSync(file)) writeFileSync(file, '{"posts":[]}')
jsonServer.create().use(jsonServer.defaults()).use(jsonServer.router(file)).listen(PORT)
probe(async () => {
  const { id } = await post('/posts', { title: 'hi' })
  return (await (await get(`/posts/${id}`)).json()).title
})
