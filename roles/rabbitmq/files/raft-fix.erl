%% raft-fix.script adds these functions to the module ra_server of Ra 2.14.0.

%% A follower that gets only entries which it already has takes that as proof that its whole log is right. But its
%% later entries may be those of an old leader. So it must apply and acknowledge only what the request has covered.
handle_follower(#append_entries_rpc{entries = [_ | _] = Entries} = Request, #{log := Log} = State) ->
    #append_entries_rpc{term = Term, prev_log_index = Previous, leader_commit = Commit} = Request,
    Covered = Previous + length(Entries),
    case ra_log:last_index_term(Log) of
        {Last, LastTerm} when Last > Covered, LastTerm =/= Term ->
            Limited = Request#append_entries_rpc{leader_commit = min(Commit, Covered)},
            {Role, NewState, Effects} = original_handle_follower(Limited, State),
            {Role, NewState, [acknowledge_up_to(lists:last(Entries), Effect) || Effect <- Effects]};
        _ ->
            original_handle_follower(Request, State)
    end;
%% A snapshot replaces the whole log. If the log has the snapshot's last entry, its later entries may be confirmed ones.
handle_follower(#install_snapshot_rpc{term = Term} = Request, #{current_term := OwnTerm} = State)
  when Term >= OwnTerm ->
    #install_snapshot_rpc{leader_id = Leader, meta = #{index := Last, term := LastTerm}} = Request,
    case fetch_term(Last, State) of
        {LastTerm, NewState} ->
            Result = #install_snapshot_result{term = Term, last_index = Last, last_term = LastTerm},
            Following = update_term(Term, NewState#{leader_id => Leader, commit_index => Last}),
            {Role, Applied, Effects} = evaluate_commit_index_follower(Following, [{record_leader_msg, Leader}]),
            {Role, Applied, [{reply, Result} | Effects]};
        {_, NewState} ->
            original_handle_follower(Request, NewState)
    end;
handle_follower(Message, State) ->
    original_handle_follower(Message, State).

acknowledge_up_to({Index, Term, _}, {cast, Leader, {Id, #append_entries_reply{success = true} = Reply}}) ->
    %% The reply names the last entry on the disk, which can be an earlier one.
    #append_entries_reply{last_index = Written, last_term = WrittenTerm} = Reply,
    {Last, LastTerm} = min({Index, Term}, {Written, WrittenTerm}),
    cast_reply(Id, Leader, Reply#append_entries_reply{next_index = Index + 1, last_index = Last, last_term = LastTerm});
acknowledge_up_to(_, Effect) ->
    Effect.

%% A follower that waits for entries ignores a snapshot that ends within its log. The leader then waits two minutes.
follower_catchup_cond(_, #install_snapshot_rpc{term = Term, meta = #{index := Last}},
                      #{current_term := OwnTerm, last_applied := Applied} = State)
  when Term >= OwnTerm, Last > Applied ->
    {true, State};
follower_catchup_cond(Reason, Message, State) ->
    original_follower_catchup_cond(Reason, Message, State).

%% A reply names the last entry on the follower's disk, which may be an old leader's. Ra compares only its index, and
%% so confirms messages that the follower does not have. Another reply follows when the right entries are on the disk.
handle_leader({_, #append_entries_reply{term = Term, last_index = Last, last_term = LastTerm} = Reply} = Message,
              #{current_term := Term, commit_index := Commit} = State)
  when LastTerm =/= Term, Last > Commit ->
    case fetch_term(Last, State) of
        {undefined, NewState} -> {leader, NewState, []};
        %% In a refusal, Ra compares the terms itself.
        {Other, NewState} when Other =/= LastTerm, Reply#append_entries_reply.success -> {leader, NewState, []};
        {_, NewState} -> original_handle_leader(Message, NewState)
    end;
handle_leader(Message, State) ->
    original_handle_leader(Message, State).
