// A small application with BullMQ that knows nothing of Freehold: it reads only REDIS_URL.
const http = require("node:http");
const { Queue, QueueEvents, Worker } = require("bullmq");

const options = { connection: { url: process.env.REDIS_URL } };
const queue = new Queue("texts", options);
const events = new QueueEvents("texts", options);
const worker = new Worker("texts", async (job) => job.data.toUpperCase(), options);
for (const part of [queue, events, worker]) part.on("error", (error) => console.error(error.message));
process.on("SIGTERM", () => process.exit());

http
  .createServer(async (request, response) => {
    if (request.url === "/health") return response.end();
    try {
      const job = await queue.add("shout", request.url.split("/").pop());
      response.end(await job.waitUntilFinished(events, 10000));
    } catch (error) {
      response.writeHead(503).end(error.message);
    }
  })
  .listen(8000);
