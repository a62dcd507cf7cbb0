# Configures the agent for one instance of the service. Set N to 1, 2 or 3 with `--env N=1`, as
# shown in counter.py. The top-level keys are the flags of `gyre agent` without their leading
# dashes.
id: copy-${N}
bind: 127.0.0.1:750${N}
seed: [127.0.0.1:7501, 127.0.0.1:7502, 127.0.0.1:7503]
profile: local

service:
  url: http://127.0.0.1:300${N} # The service instance that this agent forwards requests to.
  listen: 127.0.0.1:808${N} # Clients can send requests to any agent.
  key: header x-user # Requests with the same x-user header go to the same instance.
  slots: 64
  health: /healthz # While this health check fails, other instances take over the slots.
  acquire: /slots/acquire # The agent posts a slot's state here when the slot arrives.
  release: /slots/release # The agent collects a slot's state here before the slot moves away.
