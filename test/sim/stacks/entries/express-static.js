import { writeFileSync } from 'node:fs'
import express from 'express'
import { get, PORT, probe } from './kit.js'

writeFileSync(`${process.env.HOME}/a.txt`, 'x'.repeat(240_000))
express().use(express.static(process.env.HOME)).listen(PORT)
probe(async () => (await (await get('/a.txt')).text()).length)
