// Like many preloads, this one assumes that it runs once per process.
if (!require('node:worker_threads').isMainThread) throw new Error('the preload ran in a worker thread');
