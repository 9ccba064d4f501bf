-- `tcp-request content lua.await_replica` delays a call until this host or another has a ready replica of txn.callee.
core.register_action("await_replica", { "tcp-req" }, function(txn)
  local callee = txn:get_var("txn.callee")
  while (txn.c:nbsrv("replicas." .. callee) or 0) + (txn.c:nbsrv("hosts." .. callee) or 0) == 0 do
    core.msleep(100)
  end
end)
