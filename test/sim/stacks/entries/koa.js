import { bodyParser } from '@koa/bodyparser'
import Router from '@koa/router'
import Koa from 'koa'
import { PORT, post, probe } from './kit.js'

const router = new Router().post('/echo', (context) => (context.body = context.request.body))
new Koa().use(bodyParser()).use(router.routes()).listen(PORT)
probe(() => post('/echo', { a: 1 }))
