package myelin

import (
	"context"
	"encoding/json"
	"fmt"
)

// Job is the handle of a submitted job. Inputs, parts, checkpoints and results are JSON values.
type Job struct {
	// ID finds the job again with [Agent.Job], also after a restart.
	ID    string
	Queue string

	agent *Agent
	// keeper is the option at, or nothing.
	keeper []Option
}

// Submit returns when the job is stored. docs/reference/jobs.md lists the options, such as attempts.
func (a *Agent) Submit(ctx context.Context, queue string, input any, options ...Option) (*Job, error) {
	return a.jobOf(ctx, "job-submit", map[string]any{"queue": queue, "input": input}, options)
}

// Job finds a job by its id. Its only option is [At].
func (a *Agent) Job(ctx context.Context, id string, options ...Option) (*Job, error) {
	return a.jobOf(ctx, "job-status", map[string]any{"id": id}, options)
}

func (a *Agent) jobOf(ctx context.Context, method string, parameters map[string]any, options []Option) (*Job, error) {
	job := &Job{agent: a}
	if err := a.Call(ctx, method, parametersOf(parameters, options), job); err != nil {
		return nil, err
	}
	if at, isGiven := parameters["at"]; isGiven {
		job.keeper = []Option{With("at", at)}
	}
	return job, nil
}

// Result waits for the end of the job, and decodes its result into the target, which may be nil. It
// fails with JOB_DEAD or JOB_CANCELLED. If the context ends, the job goes on.
func (j *Job) Result(ctx context.Context, target any) error {
	var result JobResult
	wait := func() error { return j.agent.Call(ctx, "job-result", j.parameters(), &result) }
	if err := j.agent.reconnector.resume(ctx, wait); err != nil || target == nil {
		return err
	}
	return decodeValue(result.Value, target)
}

// Status says where the job stands.
func (j *Job) Status(ctx context.Context) (status JobStatus, err error) {
	err = j.agent.Call(ctx, "job-status", j.parameters(), &status)
	return status, err
}

// Cancel aborts the job and its handler. It returns false if the job is done or dead.
func (j *Job) Cancel(ctx context.Context) (bool, error) {
	var status JobStatus
	err := j.agent.Call(ctx, "job-cancel", j.parameters(), &status)
	return status.State == "cancelled", err
}

func (j *Job) parameters() map[string]any { return parametersOf(map[string]any{"id": j.ID}, j.keeper) }

// Parts reads what the handler of a job yields.
type Parts struct {
	// OnRewind is called when a later attempt has replaced parts that were read: keep only the first
	// index of them. Without it, Next fails with JOB_REWOUND.
	OnRewind func(index int)
	// Cursor stands behind the last part that was read. Pass it as the option after to go on there.
	Cursor string

	pages *jobPages
	page  []JobEvent
}

// Parts reads the parts from the first, until the context ends or you close the result.
func (j *Job) Parts(ctx context.Context, options ...Option) (*Parts, error) {
	pages, err := openJobPages(ctx, j.agent, parametersOf(j.parameters(), options))
	if err != nil {
		return nil, err
	}
	return &Parts{pages: pages}, nil
}

// Next waits for the next part, and decodes it into the target. At the end it returns io.EOF if the job
// is done, and otherwise the error of [Job.Result].
func (p *Parts) Next(target any) error {
	for {
		for len(p.page) == 0 {
			var err error
			if p.page, err = p.pages.next(); err != nil {
				return err
			}
		}
		event := p.page[0]
		if event.Kind == "rewind" && p.OnRewind == nil {
			p.Close()
			message := fmt.Sprintf("a later attempt has replaced the parts from number %d on; read them again, or set OnRewind", event.Index)
			return &Error{Code: "JOB_REWOUND", Message: message, Kind: "recoverable"}
		}
		p.page, p.Cursor = p.page[1:], event.Cursor
		if event.Kind != "rewind" {
			return decodeValue(event.Value, target)
		}
		p.OnRewind(int(event.Index))
	}
}

// Close stops reading. The job goes on.
func (p *Parts) Close() { p.pages.close() }

// decodeValue reads a missing value, which is undefined in TypeScript, as null.
func decodeValue(value json.RawMessage, target any) error {
	if value == nil {
		value = json.RawMessage("null")
	}
	return Unmarshal(value, target)
}
