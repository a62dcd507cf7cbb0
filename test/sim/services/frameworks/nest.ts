import { Body, Controller, Injectable, Module, Post } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { add, cluster } from './counters.js'

@Injectable()
class CountService {
  readonly add = add
}

@Controller()
class CountController {
  constructor(private readonly counts: CountService) {}

  @Post('counts')
  add(@Body('key') key: string) {
    return this.counts.add(key)
  }
}

@Module({ controllers: [CountController], providers: [CountService] })
class AppModule {
  onApplicationShutdown() {
    return cluster.leave()
  }
}

const app = await NestFactory.create(AppModule)
await app.enableShutdownHooks().listen(3000)
