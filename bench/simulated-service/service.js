import { createServer } from 'node:http'
import express from 'express'
import { joinCluster } from 'gyre'
import { httpOnRing, pathPart } from 'gyre/http'

export async function startService() {
  const cluster = await joinCluster()
  const visits = new Map()
  const app = express().get('/visits/:name', ({ params: { name } }, response) => {
    visits.set(name, (visits.get(name) ?? 0) + 1)
    response.json(visits.get(name))
  })
  createServer(httpOnRing(cluster.ring('visits'), { keyOf: pathPart(2) }, app)).listen(3000)
}

if (process.argv.includes('--serve')) await startService()
