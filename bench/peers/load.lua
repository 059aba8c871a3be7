-- Sends random lines of a file. Each line is a path and a body, with a space between them.
local requests = {}

function init(args)
  for line in io.lines(args[1]) do
    requests[#requests + 1] = { line:match("(%S+) (.*)") }
  end
end

function request()
  local chosen = requests[math.random(#requests)]
  return wrk.format("POST", chosen[1], nil, chosen[2])
end

function done(summary, latency)
  local errors = summary.errors
  local unanswered = errors.connect + errors.read + errors.write + errors.timeout
  print(summary.requests - errors.status, errors.status + unanswered, summary.duration / 1e6,
    latency:percentile(50) / 1000, latency:percentile(99) / 1000)
end
