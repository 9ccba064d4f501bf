%% raft-fix.script adds these functions to the module ra_server of Ra 2.14.0.
%%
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
handle_follower(Message, State) ->
    original_handle_follower(Message, State).

acknowledge_up_to({Index, Term, _}, {cast, Leader, {Id, #append_entries_reply{success = true} = Reply}}) ->
    %% The reply names the last entry on the disk, which can be an earlier one.
    #append_entries_reply{last_index = Written, last_term = WrittenTerm} = Reply,
    {Last, LastTerm} = min({Index, Term}, {Written, WrittenTerm}),
    cast_reply(Id, Leader, Reply#append_entries_reply{next_index = Index + 1, last_index = Last, last_term = LastTerm});
acknowledge_up_to(_, Effect) ->
    Effect.
