// An agent for Objective-C and Swift, by way of the C package. Only one thread uses it at a time.

#import <Foundation/Foundation.h>

@class MyelinAgent;

/// The domain of errors. The key "code" of their user info has the code, such as FABRIC_UNREACHABLE.
extern NSString *const MyelinErrorDomain;

@protocol MyelinDelegate
/// Returns the answer to a request. For a message, it is ignored.
- (NSData *)agent:(MyelinAgent *)agent message:(NSData *)payload type:(NSString *)type from:(NSString *)peer;
@end

@interface MyelinAgent : NSObject {
@private
  struct myelin *_connection;
  NSMutableArray *_handlers;
}

/// Starts an agent inside this program. It keeps its keys and mail in the folder `home`.
+ (instancetype)embedWithHome:(NSString *)home name:(NSString *)name error:(NSError **)error;

/// Starts an agent in another process, with the flags of the command myelin door. iOS does not allow that.
+ (instancetype)startWithFlags:(NSArray *)flags error:(NSError **)error;

/// Connects with a running agent at its Unix socket.
+ (instancetype)connectToPath:(NSString *)path error:(NSError **)error;

/// The agent id, by which peers know the agent.
- (NSString *)agentId;

/// Stores a message, which the peer gets when it can be reached, also after a restart.
- (BOOL)mail:(NSData *)payload type:(NSString *)type to:(NSString *)peer error:(NSError **)error;

/// Calls a method of the agent, such as "peers". The parameters and the result are JSON.
- (NSString *)call:(NSString *)method parameters:(NSString *)parameters error:(NSError **)error;

- (BOOL)send:(NSData *)payload type:(NSString *)type to:(NSString *)peer error:(NSError **)error;
- (NSData *)request:(NSData *)payload type:(NSString *)type to:(NSString *)peer error:(NSError **)error;

/// Hands messages, requests and mail of the type to the delegate, which must live as long as the agent.
- (BOOL)handleType:(NSString *)type with:(id<MyelinDelegate>)delegate error:(NSError **)error;

/// Returns a token with which one other agent can join this one. An embedded agent has none.
- (NSString *)inviteWithError:(NSError **)error;
- (BOOL)join:(NSString *)token error:(NSError **)error;

/// Waits for messages and handles them. A timeout of -1 has no limit.
- (BOOL)pollWithTimeout:(int)milliseconds error:(NSError **)error;

@end
